import { rpcs } from "@quorate/client";
import { TraceResponse, type TraceSummary, TracesRequest_Order as Order, TracesResponse } from "@quorate/proto";
import { defineCommand } from "../frame/command.js";
import type { FlagTable } from "../frame/flag-table.js";
import { messageJson } from "../output/json.js";
import { silentLines } from "../output/silent-members.js";
import { harmless } from "../output/terminal-text.js";
import { drawWaterfall, shownTime } from "../output/waterfall.js";
import { badArguments } from "./message-forms.js";

const flags = {
  after: { kind: "string", help: "go on behind this request, the last one of the list before" },
  failed: { kind: "bool", help: "only requests that failed" },
  limit: { kind: "uint", default: 20n, help: "most requests to list" },
  method: { kind: "string", help: "only this method, as etcdserverpb.KV/Put" },
  "min-duration": { kind: "duration", help: "only requests that took at least this long" },
  newest: { kind: "bool", help: "the newest first, not the slowest" },
} as const satisfies FlagTable;

export const trace = defineCommand({
  name: "trace",
  usage: "[options] [id]",
  short: "Shows where the time of slow and failed requests went",
  long: `Lists the slowest requests of each method and the failed ones of the last hour, as all members remember them.
With the id of one of them it draws what each member did for it, and when.

To see a request that you make yourself: put --trace <key> <value>`,
  group: "Cluster maintenance commands",
  flags,
  async run(context) {
    const { args, timeoutMs } = context;
    if (args.length > 1) throw badArguments("trace command needs at most 1 argument, the id of a request");
    const { after, failed, limit, method, newest, "min-duration": minMs } = context.flags;
    const [id] = args;
    const session = await context.connect();
    if (id !== undefined) {
      const answer = await session.call(rpcs.trace, { id }, { timeoutMs });
      const silent = await silentLines(session, answer.silentMembers);
      return {
        simple: (page) => page.text(drawWaterfall(answer) + silent),
        json: () => messageJson(TraceResponse.name, answer),
        protobuf: () => TraceResponse.encode(answer),
      };
    }
    const order = newest ? Order.NEWEST : Order.SLOWEST;
    const request = { after, failed, limit, method, order, minDurationUs: BigInt(Math.round(minMs * 1000)) };
    const answer = await session.call(rpcs.traces, request, { timeoutMs });
    const silent = await silentLines(session, answer.silentMembers);
    return {
      simple: (page) => {
        for (const one of answer.traces) page.line(rowOf(one).join("  "));
        page.text(silent);
      },
      json: () => messageJson(TracesResponse.name, answer),
      protobuf: () => TracesResponse.encode(answer),
      table: () => ({ header: ["time", "took", "member", "id", "what"], rows: answer.traces.map(rowOf) }),
    };
  },
});

function rowOf({ id, startUs, durationUs, memberName, method, explanation, code }: TraceSummary): string[] {
  const time = new Date(Number(startUs) / 1000).toISOString();
  const what =
    explanation || `${method.slice(method.lastIndexOf("/") + 1)}${code === 0 ? "" : ` failed: code ${code}`}`;
  return [time, shownTime(Number(durationUs)).padStart(7), harmless(memberName), id, harmless(what)];
}
