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
import type { OwnClient, OwnWatch } from "./own-client.js";

/**
 * Locks and elections are queues of keys: each who wants to own a name has a key under it, which
 * ends with the lease, and the oldest key owns.
 * @see etcd API guide, concurrency. The idea: Burrows, The Chubby lock service, OSDI 2006.
 */

/** Seconds that a lease lives which was granted for a caller without one. Nobody renews it. */
const ownLeaseSeconds = 60n;

/** A key in the queue of a name. */
export type OwnerKey = Readonly<{
  key: Uint8Array;
  lease: bigint;
  /** Its place: the revision at which it was made. */
  revision: bigint;
  /** Made by this call, and not by an earlier one with the same lease. */
  isNew: boolean;
  /** What it held before, when it is not new. */
  value: Uint8Array;
  header: ResponseHeader | undefined;
}>;

/** What all keys of a name begin with. */
export function prefixOf(name: Uint8Array): Uint8Array {
  return Buffer.concat([name, Buffer.from("/")]);
}

/** Joins the queue of a name, or finds the place that the lease has in it already. */
export async function joinQueue(
  client: OwnClient,
  owner: { name: Uint8Array; lease: bigint; value: Uint8Array },
): Promise<OwnerKey> {
  const lease = owner.lease === 0n ? await client.grantLease(ownLeaseSeconds) : owner.lease;
  const key = Buffer.concat([prefixOf(owner.name), Buffer.from(lease.toString(16))]);
  const put = { kind: "requestPut", value: PutRequest.create({ key, value: owner.value, lease }) } as const;
  const get = { kind: "requestRange", value: RangeRequest.create({ key }) } as const;
  const { header, succeeded, responses } = await client.txn({
    compare: [madeAt(key, 0n)],
    success: [{ request: put }],
    failure: [{ request: get }],
  });
  const revision = header?.revision ?? 0n;
  if (succeeded) return { key, lease, revision, isNew: true, value: owner.value, header };
  const found = responses[0]?.response;
  const known = found?.kind === "responseRange" ? found.value.kvs[0] : undefined;
  if (known === undefined) throw new Error("a key that exists was not found in the same transaction");
  return { key, lease, revision: known.createRevision, isNew: false, value: known.value, header };
}

/**
 * Waits until a key is the oldest of its name. A caller who has gone or is refused loses its place,
 * so that nobody waits for it; a place that was there before this call belongs to an earlier one
 * and stays. After a stop places are kept: clients find them again at another member.
 * @returns the header of the last look, or undefined when the key does not own the name: its lease
 *   has ended during the wait, or nobody waits for it.
 */
export async function waitForTurn(
  client: OwnClient,
  own: OwnerKey,
  options: { name: Uint8Array; signal: AbortSignal },
): Promise<{ header: ResponseHeader | undefined } | undefined> {
  const { name, signal } = options;
  let isOwner = false;
  try {
    await waitForOlder(client, { name, revision: own.revision }, signal);
    const { header, kvs } = await client.range({ key: own.key });
    isOwner = kvs[0]?.createRevision === own.revision && !signal.aborted;
    return isOwner ? { header } : undefined;
  } finally {
    const isWanted = isOwner || signal.reason === "stopped";
    if (!isWanted && own.isNew) await ifStill(client, own, deletion(own.key));
  }
}

/** Deletes one key inside a transaction. */
export function deletion(key: Uint8Array): RequestOp["request"] {
  return { kind: "requestDeleteRange", value: { key, rangeEnd: new Uint8Array(0), prevKv: false } };
}

/** The condition that a key was made at a revision; 0: that there is none. */
export function madeAt(key: Uint8Array, revision: bigint): Compare {
  return Compare.create({
    result: CompareResult.EQUAL,
    target: CompareTarget.CREATE,
    key,
    targetUnion: { kind: "createRevision", value: revision },
  });
}

/** Does something with a key if it is still the one that was made at `revision`. */
export async function ifStill(
  client: OwnClient,
  { key, revision }: Pick<OwnerKey, "key" | "revision">,
  request: RequestOp["request"],
): Promise<{ isDone: boolean; header: ResponseHeader | undefined }> {
  const { succeeded, header } = await client.txn({ compare: [madeAt(key, revision)], success: [{ request }] });
  return { isDone: succeeded, header };
}

/**
 * Waits until no key of the name is older than `revision`. Each waits for the one before it, so
 * that the end of one wakes one.
 */
async function waitForOlder(
  client: OwnClient,
  queue: { name: Uint8Array; revision: bigint },
  signal: AbortSignal,
): Promise<void> {
  const range = { ...everyKey(queue.name), maxCreateRevision: queue.revision - 1n, limit: 1n };
  while (!signal.aborted) {
    const { kvs, header } = await client.range({
      ...range,
      sortOrder: SortOrder.DESCEND,
      sortTarget: SortTarget.CREATE,
    });
    const before = kvs[0];
    if (before === undefined) return;
    await untilDeleted(client, { key: before.key, after: header?.revision ?? 0n }, signal);
  }
}

/** The oldest key of a name: its owner. */
export async function findOwner(
  client: OwnClient,
  name: Uint8Array,
): Promise<{ header: ResponseHeader | undefined; kv: KeyValue | undefined }> {
  const { header, kvs } = await client.range({
    ...everyKey(name),
    limit: 1n,
    sortOrder: SortOrder.ASCEND,
    sortTarget: SortTarget.CREATE,
  });
  return { header, kv: kvs[0] };
}

/** All keys that begin with the name and a slash. */
export function everyKey(name: Uint8Array): { key: Uint8Array; rangeEnd: Uint8Array } {
  return { key: prefixOf(name), rangeEnd: Buffer.concat([name, Buffer.from("0")]) }; // "0" follows "/"
}

/** Ends also when the watch does, for whatever reason: who waits looks again. */
async function untilDeleted(
  client: OwnClient,
  { key, after }: { key: Uint8Array; after: bigint },
  signal: AbortSignal,
): Promise<void> {
  const watch = client.watch({ key, startRevision: after + 1n }, ({ events }) => {
    if (events.some(({ type }) => type === EventType.DELETE)) watch.close();
    return true;
  });
  await endOf(watch, signal);
}

/** Waits until a watch has ended, and ends it when the signal says so. */
export async function endOf(watch: OwnWatch, signal: AbortSignal): Promise<void> {
  if (signal.aborted) watch.close();
  signal.addEventListener("abort", watch.close, { once: true });
  await watch.ended;
  signal.removeEventListener("abort", watch.close);
}
