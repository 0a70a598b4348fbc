import type { CallOptions } from "../call-options.js";
import { ClientError } from "../client-error.js";
import type { Codec } from "../codec.js";
import type { Entry } from "../kv/entry.js";
import type { Header } from "../kv/header.js";
import type { KeyspacePorts } from "../kv/keyspace-ports.js";
import { readPages } from "../kv/pages.js";
import type { Span } from "../span.js";
import { inEventTrace } from "../tracing.js";
import { withVisibleBreaks } from "../watch/visible-breaks.js";
import { Watch } from "../watch/watch.js";
import type { WatchEvent } from "../watch/watch-event.js";

/** The bytes are views of a network buffer, and must not be kept. */
export type RawEntry = Entry<Uint8Array, Uint8Array>;
export type RawEvent = WatchEvent<Uint8Array, Uint8Array>;

/** Receives the state of a range, and then its changes. */
export type RangeSink = Readonly<{
  /** A page of the list, which is not known to be valid before `listed`. */
  page(entries: readonly RawEntry[]): void;
  listed(revision: bigint): void;
  /** All events of one revision. */
  changed(revision: bigint, events: readonly RawEvent[]): void;
}>;

export type FollowOptions = Pick<CallOptions, "endpoint" | "hasLeader" | "metadata"> &
  Readonly<{ signal: AbortSignal; pageSize: number }>;

const raw: Codec<Uint8Array> = { encode: (bytes) => bytes, decode: (bytes) => bytes };
const codecs = { key: raw, value: raw };

/**
 * Lists a range and follows its changes, for as long as one watch stream lasts.
 *
 * It never resumes on another stream. A restored cluster can have the same ID, and can have reused the revisions that
 * were lost, so a resumed watch would continue from a state that this cluster never had. For the same reason, the
 * stream is opened before the list, and must still respond after it.
 * @throws ClientError in the end, always.
 */
export async function followRange(
  { caller, hubFor }: KeyspacePorts,
  target: Uint8Array | Span<Uint8Array>,
  { pageSize, ...given }: FollowOptions,
  sink: RangeSink,
): Promise<void> {
  const streamBroken = new AbortController();
  // A member that is cut off from the leader would stay silent about changes.
  const options = {
    ...given,
    hasLeader: given.hasLeader ?? true,
    signal: AbortSignal.any([given.signal, streamBroken.signal]),
  };
  const watch = (own: { startRevision?: bigint; only?: "delete" }) => {
    const ports = { hub: hubFor(withVisibleBreaks(options)), clock: caller.ports.clock, timeoutMs: caller.timeoutMs };
    return new Watch(target, { ...options, ...own, giveUpAfterMs: 0 }, codecs, ports);
  };
  // This watch only holds the stream open during the list, and reports its end.
  const guard = watch({ only: "delete" });
  drain(guard).catch((error: unknown) => streamBroken.abort(error));
  let changes: typeof guard | undefined;
  try {
    await guard.ready;
    let first: Header | undefined;
    for await (const { header, entries } of readPages(caller, target, { ...options, pageSize }, codecs)) {
      first ??= header;
      checkCluster(first, header);
      sink.page(entries);
    }
    const listed = first as Header;
    changes = watch({ startRevision: listed.revision + 1n });
    await changes.ready;
    guard.cancel();
    caller.checkActive(options.signal);
    sink.listed(listed.revision);
    for await (const { header, events } of changes.batches()) {
      checkCluster(listed, header);
      for (const [revision, group] of Map.groupBy(events, (event) => event.revision)) {
        caller.checkActive(given.signal);
        inEventTrace(group[0], () => sink.changed(revision, group));
      }
    }
  } catch (error) {
    throw streamBroken.signal.aborted && !given.signal.aborted ? streamBroken.signal.reason : error;
  } finally {
    guard.cancel();
    changes?.cancel();
  }
}

async function drain(watch: Watch<Uint8Array, Uint8Array>): Promise<void> {
  for await (const _batch of watch.batches());
}

/** etcd's gRPC proxy leaves the cluster ID out of some responses. */
function checkCluster(first: Header, later: Header): void {
  if (first.clusterId === later.clusterId || first.clusterId === 0n || later.clusterId === 0n) return;
  const message = `the endpoints lead to the clusters ${first.clusterId.toString(16)} and ${later.clusterId.toString(16)}`;
  throw new ClientError({ code: "client/other-cluster", message });
}
