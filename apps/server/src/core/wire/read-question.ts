import type { Term } from "@quorate/common";
import type { RaftMessage } from "@quorate/raft";
import { readFixed, writeFixed } from "./fixed-number.js";

/** What a member's reads are known by, as `ReadGate` makes it. */
export const readContextBytes = 16;
const termBytes = 8;

type Read = Extract<RaftMessage, { kind: "read-index" | "read-index-response" }>;

/**
 * A question for a read index as it travels: the term of the member that asks stands behind its context. A member that knows nothing of that
 * takes all of it for the context, and gives it back as it came.
 */
export function withAskedIn(message: Extract<Read, { kind: "read-index" }>): RaftMessage {
  const { context, askedIn } = message;
  if (askedIn === undefined || context.length !== readContextBytes) return message;
  const bytes = new Uint8Array(readContextBytes + termBytes);
  bytes.set(context);
  writeFixed(bytes, readContextBytes, bytes.length, askedIn);
  return { kind: "read-index", context: bytes };
}

/** A question or its answer as the core knows it, with the term in its place. */
export function withoutAskedIn(message: Read): RaftMessage {
  const { context } = message;
  if (context.length !== readContextBytes + termBytes) return message;
  const short = context.subarray(0, readContextBytes);
  if (message.kind === "read-index-response") return { ...message, context: short };
  return { kind: "read-index", context: short, askedIn: readFixed(context, readContextBytes, context.length) as Term };
}
