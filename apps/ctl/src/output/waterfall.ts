import { ClientError, rpcs } from "@quorate/client";
import type { TraceResponse, TraceSpan } from "@quorate/proto";
import type { Session } from "../connection/session.js";
import { silentLines } from "./silent-members.js";
import { harmless } from "./terminal-text.js";

/** The width, in terminal columns, that represents the whole duration of a request. */
const barCells = 48;
/** Only this many of a command's requests are drawn. */
const shownMax = 20;
const answerMs = 10_000;

/** Fetches the traces of a session's requests, and draws each as a waterfall chart of its spans. */
export async function waterfallsOf(session: Session): Promise<string> {
  const parts: string[] = [];
  for (const id of session.traces.slice(0, shownMax)) {
    try {
      const answer = await session.client.call(rpcs.trace, { id, exportedNames: true }, { timeoutMs: answerMs });
      parts.push(drawWaterfall(answer), await silentLines(session, answer.silentMembers));
    } catch (error) {
      if (!(error instanceof ClientError)) throw error;
      const why = error.code === "etcd/unimplemented" ? "the server is not Quorate" : harmless(error.message);
      return `${parts.join("")}No trace: ${why}\n`;
    }
  }
  const left = session.traces.length - shownMax;
  return parts.join("") + (left > 0 ? `${left} more requests are not shown.\n` : "");
}

/** Draws one trace: a summary line, then one line for each span. */
export function drawWaterfall({ trace, spans }: TraceResponse): string {
  const totalUs = Number(trace?.durationUs ?? 0n);
  const depths = new Map<string, number>();
  const rows = spans.map((span) => {
    const depth = span.parentId === "" ? 0 : (depths.get(span.parentId) ?? 0) + 1;
    depths.set(span.id, depth);
    return { label: "  ".repeat(depth) + harmless(span.name), member: harmless(span.memberName), span };
  });
  const labelCells = Math.max(0, ...rows.map(({ label }) => label.length));
  const memberCells = Math.max(0, ...rows.map(({ member }) => member.length));
  const lines = rows.map(({ label, member, span }) => {
    const time = span.open ? "in progress" : shownTime(Number(span.durationUs));
    return `${label.padEnd(labelCells)}  ${member.padEnd(memberCells)}  ${barOf(span, totalUs)}  ${time}`;
  });
  const summary = harmless(trace?.explanation || `${trace?.method} took ${shownTime(totalUs)}`);
  if (trace?.traceId) lines.push(`Exported as trace ${harmless(trace.traceId)}`);
  return `${summary}\n${lines.join("\n")}\n`;
}

/** Draws a span, clipped to the request's duration, because followers may still be working after the response. */
function barOf({ offsetUs, durationUs }: TraceSpan, totalUs: number): string {
  const cellOf = (us: number): number => (totalUs === 0 ? 0 : (us / totalUs) * barCells);
  const start = Math.min(barCells - 1, Math.max(0, Math.floor(cellOf(Number(offsetUs)))));
  const end = Math.min(barCells, Math.round(cellOf(Number(offsetUs + durationUs))));
  const bar = end - start < 1 ? "▏" : "█".repeat(end - start);
  return (" ".repeat(start) + bar).padEnd(barCells);
}

/** Formats microseconds as milliseconds or seconds. */
export function shownTime(us: number): string {
  const [value, unit] = us >= 1_000_000 ? [us / 1_000_000, "s"] : [us / 1000, "ms"];
  return `${value >= 100 ? Math.round(value) : Number(value.toPrecision(3))} ${unit}`;
}
