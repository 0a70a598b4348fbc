// Reads the history of keys with etcd's standard API. Changes come from a watch that starts at a past revision, and
// progress notifications show when it has caught up. Differences come from range reads at two revisions.
import { ClientError, rpcs, type WatchEvent } from "@quorate/client";
import type { KeyValue, RangeResponse } from "@quorate/proto";
import type { Session } from "../../connection/session.js";
import type { World } from "../../world.js";
import { PairReader } from "./pair-reader.js";
import { isTooLarge } from "./request-size.js";
import type { KeySelection } from "./key-selection.js";

/** The maximum number of keys in one range request. */
const pageKeys = 1_000n;
/** The maximum number of buffered events. Further events stay in the member's history until they are read. */
const waitingEventsMax = 1_000;
/**
 * The interval between progress requests. They are repeated because members ignore them until the watch has caught up.
 */
const progressIntervalMs = 100;
/** With a server that can report progress too early, progress is requested only after this long without events. */
const quietMs = 1_000;

/** An inclusive range of revisions. */
export type Revisions = { readonly first: bigint; readonly last: bigint };

/** One change of one key. */
export type Change = WatchEvent<Uint8Array, Uint8Array>;

/**
 * Yields all changes in a range of revisions, oldest first.
 * @param revisions the last revision must already exist.
 * @param clock the clock of `World`, the process's I/O interface.
 * @throws ClientError "etcd/compacted", with `compactRevision`, if the first revision has been compacted.
 */
export async function* readChanges(
  session: Session,
  { target }: KeySelection,
  { first, last }: Revisions,
  { clock }: Pick<World, "clock">,
): AsyncGenerator<Change, void> {
  const delayMs = (await reportsProgressEarly(session)) ? quietMs : 0;
  const watch = session.client.bytes.watch(target, {
    startRevision: first,
    progress: true,
    fragment: true,
    giveUpAfterMs: session.fallbackTimeoutMs,
    bufferedEventsMax: waitingEventsMax,
  });
  let timer: { cancel(): void } | undefined;
  const requestProgress = () => {
    watch.requestProgress();
    timer = clock.after(progressIntervalMs, requestProgress);
  };
  const scheduleProgressRequest = () => {
    timer?.cancel();
    timer = clock.after(delayMs, requestProgress);
  };
  scheduleProgressRequest();
  try {
    for await (const { events, header } of watch.batches()) {
      for (const event of events) if (event.revision <= last) yield event;
      if ((events.at(-1)?.revision ?? header.revision) >= last) return;
      if (events.length > 0) scheduleProgressRequest();
    }
  } catch (error) {
    throw error instanceof ClientError && error.code === "etcd/compacted" ? error : session.explainNoResponse(error);
  } finally {
    timer?.cancel();
    watch.cancel();
  }
}

/** etcd before 3.4.25 and 3.5.8 can send a progress notification before the events that it covers. */
async function reportsProgressEarly(session: Session): Promise<boolean> {
  const { version } = await session.call(rpcs.status, {});
  const [major = 0, minor = 0, patch = 0] = version.split(".").map((part) => Number.parseInt(part, 10));
  return major === 3 && (minor < 4 || (minor === 4 && patch < 25) || (minor === 5 && patch < 8));
}

/** A key whose `modRevision` differs between two revisions. A side is undefined if the key did not exist there. */
export type Difference = {
  readonly key: Uint8Array;
  readonly from: KeyValue | undefined;
  readonly to: KeyValue | undefined;
};

/** The revisions that are compared. */
export type RevisionPair = { readonly from: bigint; readonly to: bigint };

/** Yields the keys that differ between two revisions, in key order, with values and leases. @throws ClientError */
export async function* readDifferences(
  session: Session,
  selection: KeySelection,
  revisionPair: RevisionPair,
  timeoutMs: number,
): AsyncGenerator<Difference, void> {
  const reader = new PairReader(session, timeoutMs);
  const page: Difference[] = [];
  for await (const difference of readDifferentKeys(session, selection, revisionPair, timeoutMs)) {
    if (page.push(difference) >= pageKeys) yield* withValues(reader, page.splice(0), revisionPair);
  }
  yield* withValues(reader, page, revisionPair);
}

async function* withValues(
  reader: PairReader,
  differences: readonly Difference[],
  revisionPair: RevisionPair,
): AsyncGenerator<Difference, void> {
  const pairs = reader.read(
    differences.flatMap(({ key, from, to }) => [
      ...(from === undefined ? [] : [{ key, revision: revisionPair.from }]),
      ...(to === undefined ? [] : [{ key, revision: revisionPair.to }]),
    ]),
  );
  for (const { key, from, to } of differences) {
    yield { key, from: from && (await pairs.next()).value, to: to && (await pairs.next()).value };
  }
}

/** Like `readDifferences`, but without values. Some servers also omit the leases. */
async function* readDifferentKeys(
  session: Session,
  selection: KeySelection,
  revisionPair: RevisionPair,
  timeoutMs: number,
): AsyncGenerator<Difference, void> {
  const before = keysAt(session, selection, { revision: revisionPair.from, timeoutMs });
  const after = keysAt(session, selection, { revision: revisionPair.to, timeoutMs });
  let from = (await before.next()).value;
  let to = (await after.next()).value;
  while (from !== undefined || to !== undefined) {
    const order = from === undefined ? 1 : to === undefined ? -1 : Buffer.compare(from.key, to.key);
    const key = (order <= 0 ? from : to)?.key ?? new Uint8Array();
    const left = order <= 0 ? from : undefined;
    const right = order >= 0 ? to : undefined;
    if (left?.modRevision !== right?.modRevision) yield { key, from: left, to: right };
    if (order <= 0) from = (await before.next()).value;
    if (order >= 0) to = (await after.next()).value;
  }
}

async function* keysAt(
  session: Session,
  { range }: KeySelection,
  { revision, timeoutMs }: { readonly revision: bigint; readonly timeoutMs: number },
): AsyncGenerator<KeyValue, undefined> {
  const request = { ...range, revision, limit: pageKeys, keysOnly: true };
  for (;;) {
    let response: RangeResponse;
    try {
      response = await session.client.call(rpcs.range, request, { timeoutMs });
    } catch (error) {
      if (request.limit === 1n || !isTooLarge(error)) throw error;
      request.limit /= 2n;
      continue;
    }
    yield* response.kvs;
    const last = response.kvs.at(-1);
    if (!response.more || last === undefined) return undefined;
    request.key = Buffer.concat([last.key, Buffer.of(0)]);
  }
}
