import { setTimeout as delay } from "node:timers/promises";
import { ClientError, rpcs } from "@quorate/client";
import { AlarmRequest_AlarmAction as AlarmAction, AlarmType, IntegrityResponse } from "@quorate/proto";
import { CommandFailure } from "../../command-failure.js";
import type { Session } from "../../connection/session.js";
import { ExitCode } from "../../exit-codes.js";
import { type CommandContext, defineCommand } from "../../cli/command.js";
import type { FlagTable } from "../../cli/flag-table.js";
import { messageJson } from "../../output/json.js";
import { Progress } from "../../output/progress.js";
import { sanitizeForTerminal } from "../../output/terminal-text.js";
import { repairingEndpoints } from "../repairing-endpoints.js";
import { memberArgumentHelp, readMemberArgument, resolveMemberId } from "./member-argument.js";

const pollMs = 200;
/** The command fails if it gets no status of the repair for this long. */
const noStatusTimeoutMs = 60_000;

export const memberRepair = defineCommand({
  name: "repair",
  usage: "<name or memberID>",
  short: "Replaces the database of a member by a copy from another member",
  long: `Replaces the database of a running member by a verified copy from another member, waits until it is back,
and disarms its CORRUPT alarm. The member keeps its ID and its WAL, and is unavailable meanwhile.
${memberArgumentHelp}`,
  async run(context) {
    const { timeoutMs, io } = context;
    const member = readMemberArgument(context.args);
    const session = await context.connect();
    const memberId = await resolveMemberId(session, member, timeoutMs);
    const before = await session.call(rpcs.repair, { memberId }, { timeoutMs });
    // The member's count of repairs so far. A higher count shows that this repair is over.
    const repairs = integrityOf(before, memberId)?.repairs ?? 0n;
    const progress = new Progress(io);
    const after = await awaitRepair(session, { memberId, repairs }, { context, progress }).finally(() =>
      progress.end(),
    );
    // The ID of the member that provided the copy, or 0n.
    const source = integrityOf(after, memberId)?.repairSource ?? 0n;
    if (source === 0n)
      throw new CommandFailure(ExitCode.Error, "no other member has provided a copy; see the member's log");
    const { alarms } = await session.call(rpcs.alarmList, { action: AlarmAction.GET });
    for (const { memberID, alarm } of alarms.filter(({ alarm }) => alarm === AlarmType.CORRUPT)) {
      // If no majority agreed on a hash, the alarm has member ID 0. The repair makes two members equal, but more may
      // still differ.
      if (memberID === memberId || (memberID === 0n && after.members.length === 2)) {
        await session.call(rpcs.alarm, { action: AlarmAction.DEACTIVATE, memberID, alarm }, { retryWrites: "always" });
      } else if (memberID === 0n) {
        context.warn('A CORRUPT alarm remains. If "endpoint hashkv --cluster" shows equal hashes, run "alarm disarm".');
      }
    }
    return {
      simple: (page) => page.line(`Member ${memberId.toString(16)} repaired from member ${source.toString(16)}`),
      json: () => messageJson(IntegrityResponse.name, after),
      protobuf: () => IntegrityResponse.encode(after),
    };
  },
});

function integrityOf({ members }: IntegrityResponse, id: bigint) {
  return members.find(({ memberId }) => memberId === id)?.integrity;
}

/** Polls until the member is no longer repairing, and has counted more than the `repairs` that it had before. */
async function awaitRepair(
  session: Session,
  { memberId, repairs }: Readonly<{ memberId: bigint; repairs: bigint }>,
  { context, progress }: Readonly<{ context: CommandContext<FlagTable>; progress: Progress }>,
): Promise<IntegrityResponse> {
  const { clock } = context.io;
  for (let lastStatusMs = clock.nowMs(); clock.nowMs() - lastStatusMs < noStatusTimeoutMs; await delay(pollMs)) {
    let state: string;
    try {
      const response = await session.client.call(rpcs.integrityStatus, {}, { timeoutMs: 3000 });
      const now = integrityOf(response, memberId);
      if (now !== undefined && now.repairs > repairs && now.repairState === "") return response;
      state = now?.repairState ?? "";
    } catch (error) {
      if (!(error instanceof ClientError)) throw error;
      // The only endpoint may be the member itself.
      state = (await repairingEndpoints(context, session.endpoints)).length > 0 ? "in progress" : "";
    }
    if (state === "") continue;
    lastStatusMs = clock.nowMs();
    progress.show(() => `repairing member ${memberId.toString(16)}: ${sanitizeForTerminal(state)}`);
  }
  throw new CommandFailure(ExitCode.Error, "the member has not returned from its repair; see its log");
}
