import { joinBytes } from "@quorate/common/internal";
import {
  Compare,
  Compare_CompareResult as CompareResult,
  Compare_CompareTarget as CompareTarget,
  Event_EventType as EventType,
  type KeyValue,
  PutRequest,
  RangeRequest,
  RangeRequest_SortOrder as SortOrder,
  RangeRequest_SortTarget as SortTarget,
  type RequestOp,
  type ResponseHeader,
} from "@quorate/proto";
import type { LocalClient, LocalWatch } from "./local-client.js";

/**
 * Locks and elections are queues of keys. Each contender for a name creates a key under it that is attached to the
 * contender's lease, and the key with the lowest create revision owns the name.
 * @see etcd API guide, concurrency. The idea: Burrows, The Chubby lock service, OSDI 2006.
 */

/** The TTL of the lease that is granted for a caller without one. It is never renewed. */
const defaultLeaseTtlSeconds = 60n;

/** A key in the queue of a name. */
export type OwnerKey = Readonly<{
  key: Uint8Array;
  lease: bigint;
  /** The key's create revision, which is its position in the queue. */
  revision: bigint;
  /** True if this call created the key, and false if an earlier call with the same lease did. */
  isNew: boolean;
  /** The key's current value. */
  value: Uint8Array;
  header: ResponseHeader | undefined;
}>;

/** The prefix of all keys in the queue of a name. */
export function prefixOf(name: Uint8Array): Uint8Array {
  return joinBytes([name, Buffer.from("/")]);
}

/** Creates a key in the queue of a name, or finds the key that the lease already has there. */
export async function joinQueue(
  client: LocalClient,
  owner: { name: Uint8Array; lease: bigint; value: Uint8Array },
): Promise<OwnerKey> {
  const lease = owner.lease === 0n ? await client.grantLease(defaultLeaseTtlSeconds) : owner.lease;
  const key = joinBytes([prefixOf(owner.name), Buffer.from(lease.toString(16))]);
  const put = { kind: "requestPut", value: PutRequest.create({ key, value: owner.value, lease }) } as const;
  const get = { kind: "requestRange", value: RangeRequest.create({ key }) } as const;
  const { header, succeeded, responses } = await client.txn({
    compare: [createRevisionIs(key, 0n)],
    success: [{ request: put }],
    failure: [{ request: get }],
  });
  const revision = header?.revision ?? 0n;
  if (succeeded) return { key, lease, revision, isNew: true, value: owner.value, header };
  const found = responses[0]?.response;
  const existing = found?.kind === "responseRange" ? found.value.kvs[0] : undefined;
  if (existing === undefined) throw new Error("a key that exists was not found in the same transaction");
  return { key, lease, revision: existing.createRevision, isNew: false, value: existing.value, header };
}

/**
 * Waits until a key is the oldest of its name. If the caller cancels or is rejected, its key is deleted so that it
 * blocks nobody, unless an earlier call created the key. When the member stops, keys are kept, and clients resume their
 * wait at another member.
 * @returns the header of the last read, or undefined if the key's lease ended or the wait was aborted.
 */
export async function waitForOwnership(
  client: LocalClient,
  ownKey: OwnerKey,
  options: { name: Uint8Array; signal: AbortSignal },
): Promise<{ header: ResponseHeader | undefined } | undefined> {
  const { name, signal } = options;
  let isOwner = false;
  try {
    await waitForOlder(client, { name, revision: ownKey.revision }, signal);
    const { header, kvs } = await client.range({ key: ownKey.key });
    isOwner = kvs[0]?.createRevision === ownKey.revision && !signal.aborted;
    return isOwner ? { header } : undefined;
  } finally {
    const keepsKey = isOwner || signal.reason === "stopped";
    if (!keepsKey && ownKey.isNew) await txnIfKeyExists(client, ownKey, deletion(ownKey.key));
  }
}

/** The transaction operation that deletes one key. */
export function deletion(key: Uint8Array): RequestOp["request"] {
  return { kind: "requestDeleteRange", value: { key, rangeEnd: new Uint8Array(0), prevKv: false } };
}

/** The condition that a key has this create revision. With 0, it requires that the key does not exist. */
export function createRevisionIs(key: Uint8Array, revision: bigint): Compare {
  return Compare.create({
    result: CompareResult.EQUAL,
    target: CompareTarget.CREATE,
    key,
    targetUnion: { kind: "createRevision", value: revision },
  });
}

/** Runs an operation only if the key still has the create revision `revision`. */
export async function txnIfKeyExists(
  client: LocalClient,
  { key, revision }: Pick<OwnerKey, "key" | "revision">,
  request: RequestOp["request"],
): Promise<{ succeeded: boolean; header: ResponseHeader | undefined }> {
  const { succeeded, header } = await client.txn({
    compare: [createRevisionIs(key, revision)],
    success: [{ request }],
  });
  return { succeeded, header };
}

/**
 * Waits until no key of the name is older than `revision`. Each waiter watches only its predecessor, so a deletion
 * wakes one.
 */
async function waitForOlder(
  client: LocalClient,
  queue: { name: Uint8Array; revision: bigint },
  signal: AbortSignal,
): Promise<void> {
  // The response lives as long as the wait, so it must not carry the predecessor's value.
  const range = { ...prefixRange(queue.name), maxCreateRevision: queue.revision - 1n, limit: 1n, keysOnly: true };
  while (!signal.aborted) {
    const { kvs, header } = await client.range({
      ...range,
      sortOrder: SortOrder.DESCEND,
      sortTarget: SortTarget.CREATE,
    });
    const predecessor = kvs[0];
    if (predecessor === undefined) return;
    const endWait = client.traceWait(predecessor.createRevision);
    const deleteRevision = await untilDeleted(client, { key: predecessor.key, after: header?.revision ?? 0n }, signal);
    endWait?.(deleteRevision);
  }
}

/** The oldest key of a name: its owner. */
export async function findOwner(
  client: LocalClient,
  name: Uint8Array,
): Promise<{ header: ResponseHeader | undefined; kv: KeyValue | undefined }> {
  const { header, kvs } = await client.range({
    ...prefixRange(name),
    limit: 1n,
    sortOrder: SortOrder.ASCEND,
    sortTarget: SortTarget.CREATE,
  });
  return { header, kv: kvs[0] };
}

/** All keys that begin with the name and a slash. */
export function prefixRange(name: Uint8Array): { key: Uint8Array; rangeEnd: Uint8Array } {
  return { key: prefixOf(name), rangeEnd: joinBytes([name, Buffer.from("0")]) }; // "0" follows "/"
}

/** @returns the revision of the deletion, or 0 if the watch has ended for any other reason. The caller has to read again. */
async function untilDeleted(
  client: LocalClient,
  { key, after }: { key: Uint8Array; after: bigint },
  signal: AbortSignal,
): Promise<bigint> {
  let deleted: KeyValue | undefined;
  const watch = client.watch({ key, startRevision: after + 1n }, ({ events }) => {
    deleted ??= events.find(({ type }) => type === EventType.DELETE)?.kv;
    if (deleted !== undefined) watch.close();
    return true;
  });
  await waitForWatchEnd(watch, signal);
  return deleted?.modRevision ?? 0n;
}

/** Waits until a watch has ended, and closes it when the signal aborts. */
export async function waitForWatchEnd(watch: LocalWatch, signal: AbortSignal): Promise<void> {
  if (signal.aborted) watch.close();
  signal.addEventListener("abort", watch.close, { once: true });
  await watch.ended;
  signal.removeEventListener("abort", watch.close);
}
