import { invalidArgument } from "@quorate/common/internal";
import { checked } from "../checks.js";
import { ClientError } from "../client-error.js";
import { bytes } from "../codec.js";
import { Comparisons } from "../kv/comparison.js";
import { Operations, type ReadResult } from "../kv/operation.js";
import { prefix } from "../span.js";

/** What identifies the holder of a lock or a leadership: its key, that key's create revision, and the queue's prefix. */
export type Fence = Readonly<{ key: Uint8Array; revision: bigint; queuePrefix: Uint8Array }>;

const byteKeys = { key: bytes, value: bytes };
const op = new Operations(byteKeys);
const compare = new Comparisons(byteKeys);

/** The options of a read that selects the newest key that is older than this create revision. */
export function lastBefore(createRevision: bigint) {
  const sort = { by: "create", order: "descend" } as const;
  return { maxCreateRevision: createRevision - 1n, sort, limit: 1, keysOnly: true };
}

/**
 * The parts of a transaction that writes only for this holder. If its `conditions` or others fail, it runs `reads`, from
 * whose results `check` tells a lost lock from a conflict.
 */
export function guardOf(fence: Pick<Fence, "key" | "revision"> & Partial<Fence>) {
  if (fence?.key === undefined || fence.revision === undefined)
    checked("client/bad-option", () => invalidArgument("lock", "a lock or a leadership", fence));
  const { key, revision, queuePrefix } = fence;
  const conditions = [compare.createRevision(key, "=", revision)];
  const reads = [op.read(key, { keysOnly: true })];
  // A restore can bring back an earlier holder's key ahead of this one.
  if (queuePrefix !== undefined) {
    conditions.push(compare.createRevision(prefix(queuePrefix), ">", revision - 1n));
    reads.push(op.read(prefix(queuePrefix), lastBefore(revision)));
  }
  const check = ([own, ahead]: readonly ReadResult<Uint8Array, Uint8Array>[]): void => {
    if (own?.entries[0]?.createRevision === revision && ahead?.entries[0] === undefined) return;
    const message = `nothing was written: the lock "${new TextDecoder().decode(key)}" is lost`;
    throw new ClientError({ code: "client/lock-lost", message });
  };
  return { conditions, reads, check };
}
