import { ClientError, type ErrorCode } from "../client-error.js";
import { bytes, type Bytes, prefixed, text, toBytes } from "../codec.js";
import type { Leases } from "../lease/leases.js";
import { Keyspace } from "../kv/keyspace.js";
import type { KeyspacePorts } from "../kv/keyspace-ports.js";
import { prefix, type Span } from "../span.js";
import { detached, linkToEvent, traced } from "../tracing.js";
import type { WatchOptions } from "../watch/watch.js";
import type { WatchEvent } from "../watch/watch-event.js";

const watchRetryMs = 1_000;
const finalErrorCodes: ReadonlySet<ErrorCode> = new Set(["client/closed", "etcd/permission-denied"]);

/** The dependencies of a `WaitQueue`. */
export type WaitQueuePorts = KeyspacePorts & { readonly leases: Leases };

/** A waiter's key, relative to the queue's prefix, and its create revision, which is its position. */
export type QueueKey = { readonly key: string; readonly createRevision: bigint };

/**
 * The queue of a lock or an election: one key under `<name>/` for each waiter, ordered by create revision. The owner of
 * the oldest key holds the lock. etcd's lock and election services use the same keys, so their clients can share a
 * queue.
 */
export class WaitQueue {
  readonly keyspace: Keyspace<string, Uint8Array>;
  readonly #ports: WaitQueuePorts;

  constructor(ports: WaitQueuePorts, name: Bytes) {
    this.#ports = ports;
    const start = toBytes(name);
    const keyPrefix = new Uint8Array(start.length + 1);
    keyPrefix.set(start);
    keyPrefix[start.length] = 0x2f;
    this.keyspace = new Keyspace({ key: prefixed(keyPrefix, text), value: bytes }, ports);
  }

  /**
   * Waits until every older key is gone.
   * @param beforeWaiting is called whenever an older key is found. It can throw to give up.
   * @returns a revision at which the key existed and was the first.
   * @throws ClientError "client/lock-lost" if the key itself is deleted first.
   */
  async waitUntilFirst(queueKey: QueueKey, signal: AbortSignal, beforeWaiting?: () => void): Promise<bigint> {
    for (;;) {
      const before = await this.keyspace.read(prefix(""), {
        maxCreateRevision: queueKey.createRevision - 1n,
        sort: { by: "create", order: "descend" },
        limit: 1,
        keysOnly: true,
        signal,
      });
      const [predecessor] = before.entries;
      if (predecessor === undefined) break;
      beforeWaiting?.();
      const options = { startRevision: before.header.revision + 1n, only: "delete", signal } as const;
      await traced(this.#ports.caller.ports.tracer, "client.wait-lock", async (span) => {
        const release = await this.waitForEvent(predecessor.key, options);
        if (release !== undefined) linkToEvent(span, release);
      });
    }
    const { entries, header } = await this.keyspace.read(queueKey.key, { signal, keysOnly: true });
    if (entries[0]?.createRevision !== queueKey.createRevision) throw lockLostError(queueKey.key);
    return header.revision;
  }

  /**
   * Calls `onGone` when the holder's key is deleted, directly or with its lease. The next waiter takes over at that
   * moment, long before a renewal of the lease would reveal the loss.
   * @param since a revision at which the key existed.
   * @returns a function that ends the watch.
   */
  watchForLoss(queueKey: QueueKey, since: bigint, onGone: (error: ClientError) => void): () => void {
    const ended = new AbortController();
    detached(() => this.#waitUntilGone(queueKey, since, ended.signal)).then(
      () => onGone(lockLostError(queueKey.key)),
      (error: unknown) => {
        // The watch was ended or is not permitted. A loss of the lease is still reported by the lease.
        if (!(error instanceof ClientError)) throw error;
      },
    );
    return () => ended.abort();
  }

  async #waitUntilGone(queueKey: QueueKey, since: bigint, signal: AbortSignal): Promise<void> {
    for (let revision: bigint | undefined = since; ;) {
      try {
        if (
          revision !== undefined &&
          (await this.waitForEvent(queueKey.key, { startRevision: revision + 1n, only: "delete", signal }))
        )
          return;
        const { entries, header } = await this.keyspace.read(queueKey.key, { signal, keysOnly: true });
        if (entries[0]?.createRevision !== queueKey.createRevision) return;
        revision = header.revision;
      } catch (error) {
        if (!(error instanceof ClientError) || signal.aborted || finalErrorCodes.has(error.code)) throw error;
        // The lease may outlive this failure, and the key must be watched for as long.
        await this.#ports.caller.pause(watchRetryMs, signal);
        // A restored cluster has other revisions, so the key is read again first.
        revision = undefined;
      }
    }
  }

  /** Waits for the first event. @returns undefined if the start revision has been compacted. */
  async waitForEvent(
    target: string | Span<string>,
    options: WatchOptions,
  ): Promise<WatchEvent<string, Uint8Array> | undefined> {
    // A member that is cut off from the leader would stay silent about the event.
    const watch = this.keyspace.watch(target, { ...options, hasLeader: options.hasLeader ?? true });
    try {
      for await (const event of watch) return event;
    } catch (error) {
      // After a compaction, the caller reads the queue again.
      if (!(error instanceof ClientError) || error.code !== "etcd/compacted") throw error;
    } finally {
      watch.cancel();
    }
    return undefined;
  }
}

export function lockLostError(key: string): ClientError {
  return new ClientError({
    code: "client/lock-lost",
    message: `the key "${key}" is gone: it was deleted, or its lease has ended`,
  });
}
