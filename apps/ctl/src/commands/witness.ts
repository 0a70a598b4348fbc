// A witness is an S3 bucket or a shared directory that lets one of two voters continue when the other fails. It holds a
// small record that names the members which have all acknowledged writes. A member may serve alone after it has
// replaced that record with one that names only itself.
import { ClientError, type Rpc, rpcs } from "@quorate/client";
import { StatusCode } from "@quorate/client/internal";
import { WitnessAddResponse, WitnessRemoveResponse, WitnessStatusResponse } from "@quorate/proto";
import type { MemberCondition } from "@quorate/proto/internal";
import { CommandFailure } from "../command-failure.js";
import type { Session } from "../connection/session.js";
import { ExitCode } from "../exit-codes.js";
import { type CommandContext, defineCommand } from "../cli/command.js";
import type { FlagTable } from "../cli/flag-table.js";
import type { Forms } from "../output/forms.js";
import { messageJson } from "../output/json.js";
import { sanitizeForTerminal } from "../output/terminal-text.js";
import { printCauses } from "./diagnose-causes.js";
import { type CommandFormat, commandFormatOf } from "./diagnose-commands.js";

/**
 * Exceeds the member's own timeout for the witness or a peer, so that its specific error is shown instead of a timeout.
 */
const changeTimeoutMsMin = 28_000;

const add = defineCommand({
  name: "add",
  usage: "<url>",
  short: "Makes a bucket or a shared directory the witness of two voters",
  long: `The URL is s3://bucket/prefix, or file:///path of an existing directory that both machines have mounted.
Members reach S3 at --witness-s3-endpoint, or else --backup-s3-endpoint, with the backup's credentials and its
other --backup-s3-* settings. Both test the store before it is added.

The witness must not be on either machine. It holds no keys or values.`,
  async run(context) {
    const [url = "", ...more] = context.args;
    if (url === "" || more.length > 0) {
      throw new CommandFailure(ExitCode.BadArguments, "expected one URL: s3://bucket/prefix or file:///absolute/path");
    }
    const response = await changeWitness(context, rpcs.witnessAdd, { url });
    return {
      simple: (page) => page.line(`Witness ${sanitizeForTerminal(url)} added.`),
      json: () => messageJson(WitnessAddResponse.name, response),
    };
  },
});

const remove = defineCommand({
  name: "remove",
  short: "Removes the witness; a quorum then needs both voters",
  long: "All voters must be running. It also works if the witness is lost, and then prints a warning.",
  async run(context) {
    requireNoArguments(context.args);
    const response = await changeWitness(context, rpcs.witnessRemove, {});
    if (response.warning !== "") context.warn(`Warning: ${sanitizeForTerminal(response.warning)}`);
    return {
      simple: (page) => page.line("Witness removed."),
      json: () => messageJson(WitnessRemoveResponse.name, response),
    };
  },
});

const status = defineCommand({
  name: "status",
  short: "Shows whether the cluster would survive the loss of either member",
  long: "Each member stores something new at the witness, and the other reads it back. It needs no quorum. Without --check, it succeeds whatever the state is.",
  flags: { check: { kind: "bool", help: "fail unless the cluster would survive the loss of either member" } },
  async run(context) {
    requireNoArguments(context.args);
    const format = commandFormatOf(context);
    const response = await readStatus(await context.connect(), context.timeoutMs);
    if (response.redundant || !context.flags.check) return formsOf(response, format);
    context.print(formsOf(response, format));
    const reason = response.url === "" ? "has no witness" : "is not redundant";
    throw new CommandFailure(ExitCode.Error, `the cluster ${reason}`);
  },
});

export const witness = defineCommand({
  name: "witness",
  short: "Lets either of two members continue when the other fails",
  group: "Cluster maintenance commands",
  commands: [add, status, remove],
});

function requireNoArguments(args: readonly string[]): void {
  if (args.length > 0) throw new CommandFailure(ExitCode.BadArguments, "the command takes no arguments");
}

function explainFailure(error: unknown): never {
  if (!(error instanceof ClientError) || error.status !== StatusCode.Unimplemented) throw error;
  const message = "this endpoint does not support a witness: it is etcd, a proxy, or a release before 0.6.0";
  throw new CommandFailure(ExitCode.Error, message, { cause: error });
}

async function changeWitness<Request, Response>(
  context: CommandContext<FlagTable>,
  rpc: Rpc<Request, Response>,
  request: Partial<Request>,
): Promise<Response> {
  const session = await context.connect();
  const timeoutMs = context.isGiven("command-timeout")
    ? context.timeoutMs
    : Math.max(context.timeoutMs, changeTimeoutMsMin);
  return session.call(rpc, request, { timeoutMs, isQuiet: true }).catch(explainFailure);
}

/**
 * A member that is waiting for its peer cannot know whether the peer serves alone, so the other endpoints are queried
 * too.
 */
async function readStatus(session: Session, timeoutMs: number): Promise<WitnessStatusResponse> {
  const first = await session.call(rpcs.witnessStatus, {}, { timeoutMs, isQuiet: true }).catch(explainFailure);
  if (session.endpoints.length < 2 || !first.findings.some(({ kind }) => kind === "witness-waiting")) return first;
  // Retries would wait for a stopped member. They can be disabled only for writes, so declare this as one.
  const once = { ...rpcs.witnessStatus, effect: "write" } as const;
  const queryEndpoint = (endpoint: string) =>
    session.call(once, {}, { endpoint, timeoutMs, retryWrites: "never", isQuiet: true }).catch(() => undefined);
  const others = await Promise.all(session.endpoints.map(queryEndpoint));
  const isServing = (one: WitnessStatusResponse | undefined): boolean =>
    one?.header?.clusterId === first.header?.clusterId && one?.members[0]?.witness?.alone === true;
  return others.find(isServing) ?? first;
}

/** Describes a voter. It is "current" if the record names it, and `silent` if it did not respond. */
function stateOf({ silent, memberId, witness }: MemberCondition, { record }: WitnessStatusResponse): string {
  if (silent) return "does not respond";
  if (witness === undefined) return "does not use the witness";
  // "behind-record" means that the record is ahead of the member's own term or log.
  const isCurrent = record?.memberIds.includes(memberId) === true && witness.obstacle !== "behind-record";
  const state = witness.alone
    ? "serves alone"
    : record === undefined
      ? "unknown"
      : isCurrent
        ? "current"
        : "not current";
  return `${state}, ${witness.problem === "" ? "reaches" : "cannot use"} the witness`;
}

/** Returns a printer of the status for each --write-out format. */
function formsOf(response: WitnessStatusResponse, format: CommandFormat): Forms {
  const { url, redundant, record, members, findings } = response;
  const time = new Date(Number(record?.timeUs ?? 0) / 1000).toISOString();
  const rows = [
    ["Witness", url],
    ["Redundant", redundant ? "yes, either member may fail" : "no"],
    ["Record", record === undefined ? "unknown" : `number ${record.number} of ${time}, term ${record.term}`],
    ...members
      .filter(({ learner }) => !learner)
      .toSorted((a, b) => a.memberName.localeCompare(b.memberName))
      .map((member) => [`Member ${member.memberName}`, stateOf(member, response)]),
  ].map((row) => row.map(sanitizeForTerminal));
  return {
    simple: (page) => {
      if (url === "") return void page.line("The cluster has no witness.");
      for (const [name, value] of rows) page.line(`${`${name}:`.padEnd(11)} ${value}`);
      if (findings.length > 0) page.line("");
      printCauses(
        page,
        findings.map((finding) => ({ finding, symptoms: [], reactions: [] })),
        format,
      );
    },
    json: () => messageJson(WitnessStatusResponse.name, response),
    protobuf: () => WitnessStatusResponse.encode(response),
  };
}
