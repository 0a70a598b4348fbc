import { setTimeout as delay } from "node:timers/promises";
import { ClientError, rpcs } from "@quorate/client";
import { formatGoDuration } from "@quorate/common/internal";
import { IntegrityResponse } from "@quorate/proto";
import type { IntegrityCondition, MemberCondition } from "@quorate/proto/internal";
import { errorText, isLoginFailure } from "../connection/go-error.js";
import type { Session } from "../connection/session.js";
import { ExitCode } from "../exit-codes.js";
import { defineCommand } from "../cli/command.js";
import type { Forms } from "../output/forms.js";
import { messageJson } from "../output/json.js";
import { Progress } from "../output/progress.js";
import { sanitizeForTerminal } from "../output/terminal-text.js";
import { clusterFlags, connectToSelectedEndpoints } from "./endpoint/chosen-endpoints.js";
import { badArguments } from "./message-forms.js";

const pollMs = 200;

type Outcome = Readonly<{ isGood: boolean; text: string }>;

/** A scrub reads a member's whole database and WAL and verifies their checksums, to detect corruption early. */
export const scrub = defineCommand({
  name: "scrub",
  short: "Verifies the database and the WAL of the members with given endpoints",
  long: `Starts a scrub at each endpoint in turn, and waits for it. The scrub continues if the command is interrupted.
The command fails if a scrub cannot finish, or finds corruption that is not repaired yet.`,
  group: "Cluster maintenance commands",
  flags: {
    ...clusterFlags,
    status: { kind: "bool", help: "start nothing, and show the scrubs and repairs of all members" },
  },
  async run(context) {
    if (context.args.length > 0) throw badArguments("scrub command accepts no arguments");
    const session = await connectToSelectedEndpoints(context);
    const { timeoutMs, io } = context;
    if (context.flags.status) return statusForms(await session.call(rpcs.integrityStatus, {}, { timeoutMs }));
    let failures = 0;
    for (const endpoint of session.endpoints) {
      const startMs = io.clock.nowMs();
      const progress = new Progress(io);
      const { isGood, text } = await scrubOne(session, { endpoint, timeoutMs }, progress)
        .catch((error: unknown): Outcome => {
          if (!(error instanceof ClientError) || isLoginFailure(error)) throw error;
          return { isGood: false, text: errorText(error) };
        })
        .finally(() => progress.end());
      const facts = `member[${endpoint}]. took ${formatGoDuration(io.clock.nowMs() - startMs)}. (${sanitizeForTerminal(text)})`;
      if (isGood) context.printText((page) => page.line(`Finished scrubbing ${facts}`));
      else context.warn(`Failed to scrub ${facts}`);
      if (!isGood) failures += 1;
    }
    return failures === 0 ? ExitCode.Success : ExitCode.Error;
  },
});

async function scrubOne(
  session: Session,
  options: Readonly<{ endpoint: string; timeoutMs: number }>,
  progress: Progress,
): Promise<Outcome> {
  const before = (await session.call(rpcs.scrub, {}, options)).members[0]?.integrity;
  for (;;) {
    const now = (await session.call(rpcs.integrityStatus, {}, options)).members[0]?.integrity;
    if (before === undefined || now === undefined) return { isGood: false, text: "the member reports no scrub" };
    if (!now.scrubbing && now.repairState === "") return outcomeOf(before, now);
    progress.show(() => `scrubbing ${options.endpoint}, ${now.scrubPercent}%`);
    await delay(pollMs);
  }
}

function outcomeOf(before: IntegrityCondition, now: IntegrityCondition): Outcome {
  if (now.scrubError !== "") return { isGood: false, text: now.scrubError };
  if (now.repairs > before.repairs) return { isGood: true, text: `found and repaired corruption: ${now.repairReason}` };
  if (now.scrubTimeUs === before.scrubTimeUs) return { isGood: false, text: "the member has restarted meanwhile" };
  const unchecked = now.uncheckedRecords > 0n ? `, ${now.uncheckedRecords} of them without a checksum yet` : "";
  return { isGood: true, text: `${now.scrubbedRecords} records${unchecked}` };
}

/** Describes a member's integrity. A `silent` member is one that did not respond. */
function stateOf({ silent, integrity }: MemberCondition): string {
  if (integrity === undefined) return silent ? "unreachable" : "not supported";
  const { repairState, corruption, walCorruption, scrubbing, scrubPercent, scrubError } = integrity;
  if (repairState !== "") return `repairing: ${repairState}`;
  if (corruption !== "" || walCorruption !== "") return `corrupt: ${corruption || walCorruption}`;
  // The member cannot read a record, although its disk is not the likely cause.
  if (integrity.probableBug !== "") return `probable bug: ${integrity.probableBug}`;
  if (scrubbing) return `scrubbing: ${scrubPercent}%`;
  return scrubError === "" ? "ok" : `scrub failed: ${scrubError}`;
}

function statusForms(response: IntegrityResponse): Forms {
  const timeOf = (us = 0n): string => (us === 0n ? "never" : new Date(Number(us / 1000n)).toISOString());
  const rows = response.members.map((member) => {
    const { scrubTimeUs, repairs = 0n, repairTimeUs } = member.integrity ?? {};
    const facts = [stateOf(member), timeOf(scrubTimeUs), String(repairs), timeOf(repairTimeUs)];
    return [member.memberId.toString(16), member.memberName, ...facts].map(sanitizeForTerminal);
  });
  return {
    simple: (page) => {
      for (const [id, name, state, scrubbed, repairs] of rows) {
        page.line(`${id}, ${name}, ${state}, last scrub: ${scrubbed}, repairs: ${repairs}`);
      }
    },
    json: () => messageJson(IntegrityResponse.name, response),
    protobuf: () => IntegrityResponse.encode(response),
    table: () => ({ header: ["id", "name", "state", "last scrub", "repairs", "last repair"], rows }),
  };
}
