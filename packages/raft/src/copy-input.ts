// The node keeps the bytes of an input after `step` has returned, when the caller may reuse its buffer.
import { copyBytes, isBytes } from "@quorate/common/internal";
import type { RaftMessage } from "./message.js";
import type { RaftInput } from "./raft-input.js";

/** Returns the input with its own bytes. Values of the wrong type are left for `step` to reject. */
export function copyInput(input: RaftInput): RaftInput {
  switch (input.kind) {
    case "propose":
      return copyData(input);
    case "propose-batch":
      return { ...input, proposals: input.proposals.map(copyData) };
    case "read-index":
      return { ...input, context: copy(input.context) };
    case "message":
      return { ...input, message: copyMessage(input.message) };
    default:
      return input;
  }
}

function copyMessage(message: RaftMessage): RaftMessage {
  switch (message?.kind) {
    case "append":
      return { ...message, entries: message.entries.map(copyData) };
    case "propose":
      return { ...message, entries: message.entries.map(copyData) };
    case "snapshot":
      return { ...message, snapshot: copyData(message.snapshot) };
    case "read-index":
    case "read-index-response":
      return { ...message, context: copy(message.context) };
    default:
      return message;
  }
}

function copyData<T extends Readonly<{ data: Uint8Array }>>(holder: T): T {
  return { ...holder, data: copy(holder.data) };
}

function copy(bytes: Uint8Array): Uint8Array {
  return isBytes(bytes) ? copyBytes(bytes) : bytes;
}
