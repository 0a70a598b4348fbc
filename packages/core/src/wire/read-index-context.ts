import type { Term } from "@quorate/common";
import type { RaftMessage } from "@quorate/raft";
import { readFixed, writeFixed } from "./fixed-number.js";

/** The length of the context that `ReadIndexQueue` gives its ReadIndex requests. */
export const readContextBytes = 16;
const termBytes = 8;

type ReadIndexMessage = Extract<RaftMessage, { kind: "read-index" | "read-index-response" }>;

/**
 * Encodes a ReadIndex request for the wire, by appending the requester's term to its context. A member that does not
 * know this extension treats it as part of the context, and returns it unchanged.
 */
export function encodeRequestTerm(message: Extract<ReadIndexMessage, { kind: "read-index" }>): RaftMessage {
  // `askedIn` is the requester's term.
  const { context, askedIn } = message;
  if (askedIn === undefined || context.length !== readContextBytes) return message;
  const bytes = new Uint8Array(readContextBytes + termBytes);
  bytes.set(context);
  writeFixed(bytes, readContextBytes, bytes.length, askedIn);
  return { kind: "read-index", context: bytes };
}

/** Decodes a ReadIndex request or response from the wire, by removing the term from its context. */
export function decodeRequestTerm(message: ReadIndexMessage): RaftMessage {
  const { context } = message;
  if (context.length !== readContextBytes + termBytes) return message;
  const baseContext = context.subarray(0, readContextBytes);
  if (message.kind === "read-index-response") return { ...message, context: baseContext };
  return {
    kind: "read-index",
    context: baseContext,
    askedIn: readFixed(context, readContextBytes, context.length) as Term,
  };
}
