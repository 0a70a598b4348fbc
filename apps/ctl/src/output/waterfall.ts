import { ClientError, rpcs } from "@quorate/client";
import type { TraceResponse } from "@quorate/proto";
import type { TraceSpan } from "@quorate/proto/internal";
import type { Session } from "../connection/session.js";
import { unresponsiveMemberLines } from "./unresponsive-members.js";
import { sanitizeForTerminal } from "./terminal-text.js";

/** The width, in terminal columns, that represents the whole duration of a request. */
const barColumns = 48;
/** Only this many of a command's requests are drawn. */
const shownMax = 20;
const requestTimeoutMs = 10_000;

/** Fetches the traces of a session's requests, and draws each as a waterfall chart of its spans. */
export async function waterfallsOf(session: Session): Promise<string> {
  const parts: string[] = [];
  for (const id of session.traceIds.slice(0, shownMax)) {
    try {
      // `exportedNames` asks for the span names that are exported to OpenTelemetry.
      const response = await session.client.call(
        rpcs.trace,
        { id, exportedNames: true },
        { timeoutMs: requestTimeoutMs },
      );
      parts.push(drawWaterfall(response), await unresponsiveMemberLines(session, response.silentMembers));
    } catch (error) {
      if (!(error instanceof ClientError)) throw error;
      const reason =
        error.code === "etcd/unimplemented" ? "the server is not Quorate" : sanitizeForTerminal(error.message);
      return `${parts.join("")}No trace: ${reason}\n`;
    }
  }
  const left = session.traceIds.length - shownMax;
  return parts.join("") + (left > 0 ? `${left} more requests are not shown.\n` : "");
}

/** Draws one trace: a summary line, then one line for each span. */
export function drawWaterfall({ trace, spans }: TraceResponse): string {
  const totalUs = Number(trace?.durationUs ?? 0n);
  const depths = new Map<string, number>();
  const rows = spans.map((span) => {
    const depth = span.parentId === "" ? 0 : (depths.get(span.parentId) ?? 0) + 1;
    depths.set(span.id, depth);
    return {
      label: "  ".repeat(depth) + sanitizeForTerminal(span.name),
      member: sanitizeForTerminal(span.memberName),
      span,
    };
  });
  const labelCells = Math.max(0, ...rows.map(({ label }) => label.length));
  const memberCells = Math.max(0, ...rows.map(({ member }) => member.length));
  const lines = rows.map(({ label, member, span }) => {
    const time = span.open ? "in progress" : formatDurationUs(Number(span.durationUs));
    return `${label.padEnd(labelCells)}  ${member.padEnd(memberCells)}  ${barOf(span, totalUs)}  ${time}`;
  });
  const summary = sanitizeForTerminal(trace?.explanation || `${trace?.method} took ${formatDurationUs(totalUs)}`);
  if (trace?.traceId) lines.push(`Exported as trace ${sanitizeForTerminal(trace.traceId)}`);
  return `${summary}\n${lines.join("\n")}\n`;
}

/** Draws a span, clipped to the request's duration, because followers may still be working after the response. */
function barOf({ offsetUs, durationUs }: TraceSpan, totalUs: number): string {
  const cellOf = (us: number): number => (totalUs === 0 ? 0 : (us / totalUs) * barColumns);
  const start = Math.min(barColumns - 1, Math.max(0, Math.floor(cellOf(Number(offsetUs)))));
  const end = Math.min(barColumns, Math.round(cellOf(Number(offsetUs + durationUs))));
  const bar = end - start < 1 ? "▏" : "█".repeat(end - start);
  return (" ".repeat(start) + bar).padEnd(barColumns);
}

/** Formats microseconds as milliseconds or seconds. */
export function formatDurationUs(us: number): string {
  const [value, unit] = us >= 1_000_000 ? [us / 1_000_000, "s"] : [us / 1000, "ms"];
  return `${value >= 100 ? Math.round(value) : Number(value.toPrecision(3))} ${unit}`;
}
