import type { ConfChange } from "@quorate/raft";
import { type RequestId, twoPow32 } from "@quorate/state-machine";

/**
 * The first byte of a context that begins with a request ID. An initial member's context is JSON, which never begins
 * with it.
 */
const requestIdTag = 1;
const idBytes = 8;

/** Prepends a request ID to a change's context, so that the proposer recognizes the change when it is applied. */
export function stampConfChange(change: ConfChange, id: RequestId): ConfChange {
  const context = new Uint8Array(1 + idBytes + change.context.length);
  const view = new DataView(context.buffer);
  context[0] = requestIdTag;
  view.setUint16(1, id.proposer);
  view.setUint16(3, Math.floor(id.serial / twoPow32));
  view.setUint32(5, id.serial % twoPow32);
  context.set(change.context, 1 + idBytes);
  return { ...change, context };
}

/**
 * Separates the request ID from a change. There is none in the change of an initial member, or in one that Raft made
 * itself.
 */
export function readConfChange(change: ConfChange): { change: ConfChange; id: RequestId | undefined } {
  const { context } = change;
  if (context.length <= idBytes || context[0] !== requestIdTag) return { change, id: undefined };
  const view = new DataView(context.buffer, context.byteOffset, context.length);
  const id = { proposer: view.getUint16(1), serial: view.getUint16(3) * twoPow32 + view.getUint32(5) };
  return { change: { ...change, context: context.subarray(1 + idBytes) }, id };
}
