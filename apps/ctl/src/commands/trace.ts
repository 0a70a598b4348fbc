import { TraceResponse, TracesRequest_Order as Order, TracesResponse } from "@quorate/proto";
import type { TraceSummary } from "@quorate/proto/internal";
import { defineCommand } from "../cli/command.js";
import type { FlagTable } from "../cli/flag-table.js";
import { messageJson } from "../output/json.js";
import { unresponsiveMemberLines } from "../output/unresponsive-members.js";
import { sanitizeForTerminal } from "../output/terminal-text.js";
import { drawWaterfall, formatDurationUs } from "../output/waterfall.js";
import { findTrace, listTraces } from "./find-traces.js";
import { badArguments } from "./message-forms.js";

const flags = {
  after: { kind: "string", help: "continue after this request, the last one of the previous page" },
  failed: { kind: "bool", help: "only requests that failed" },
  limit: { kind: "uint", default: 20n, help: "maximum number of requests to list" },
  method: { kind: "string", help: "only this method, for example etcdserverpb.KV/Put" },
  "min-duration": { kind: "duration", help: "only requests that took at least this long" },
  newest: { kind: "bool", help: "sort by time, newest first, instead of by latency" },
} as const satisfies FlagTable;

export const trace = defineCommand({
  name: "trace",
  usage: "[options] [id]",
  short: "Shows traces of slow and failed requests",
  long: `Lists the slowest requests of each method and the failed ones of the last hour, as recorded by all members.
Given a request ID, shows that request's spans on each member as a timeline.
Given a trace ID, shows the slowest request of that trace and lists the others.
A member that is cut off from the others is asked directly, if it is among the endpoints.

To trace a request of your own: put --trace <key> <value>`,
  group: "Cluster maintenance commands",
  flags,
  async run(context) {
    const { args, timeoutMs } = context;
    if (args.length > 1) throw badArguments("trace command needs at most 1 argument, the id of a request");
    const { after, failed, limit, method, newest, "min-duration": minMs } = context.flags;
    const [id] = args;
    const session = await context.connect();
    if (id !== undefined) {
      // `exportedNames` asks for the span names that are exported to OpenTelemetry. Machine-readable formats keep the
      // original span names of a verbose trace, for compatibility with earlier releases.
      const exportedNames = context.globals["write-out"] === "simple";
      const response = await findTrace(session, { id, exportedNames }, timeoutMs);
      const silent = await unresponsiveMemberLines(session, response.silentMembers);
      return {
        simple: (page) => {
          page.text(drawWaterfall(response) + silent);
          if (response.related.length > 0) page.line("Other requests of this trace:");
          for (const one of response.related)
            page.line(rowOf({ ...one, explanation: `${one.method}  ${one.explanation}`.trim() }).join("  "));
        },
        json: () => messageJson(TraceResponse.name, response),
        protobuf: () => TraceResponse.encode(response),
      };
    }
    const order = newest ? Order.NEWEST : Order.SLOWEST;
    const request = { after, failed, limit, method, order, minDurationUs: BigInt(Math.round(minMs * 1000)) };
    const response = await listTraces(session, request, timeoutMs);
    const silent = await unresponsiveMemberLines(session, response.silentMembers);
    return {
      simple: (page) => {
        for (const one of response.traces) page.line(rowOf(one).join("  "));
        page.text(silent);
      },
      json: () => messageJson(TracesResponse.name, response),
      protobuf: () => TracesResponse.encode(response),
      table: () => ({ header: ["time", "took", "member", "id", "what"], rows: response.traces.map(rowOf) }),
    };
  },
});

function rowOf({ id, startUs, durationUs, memberName, method, explanation, code }: TraceSummary): string[] {
  const time = new Date(Number(startUs) / 1000).toISOString();
  const what =
    explanation || `${method.slice(method.lastIndexOf("/") + 1)}${code === 0 ? "" : ` failed: code ${code}`}`;
  return [
    time,
    formatDurationUs(Number(durationUs)).padStart(7),
    sanitizeForTerminal(memberName),
    id,
    sanitizeForTerminal(what),
  ];
}
