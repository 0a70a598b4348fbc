import { ClientError, type ErrorCode } from "../client-error.js";
import { bytes, type Bytes, prefixed, text, toBytes } from "../codec.js";
import type { Leases } from "../lease/leases.js";
import { Keyspace } from "../kv/keyspace.js";
import type { KeyspacePorts } from "../kv/keyspace-ports.js";
import { commitTxn } from "../kv/txn.js";
import { prefix, type Span } from "../span.js";
import { detached, linkToEvent, traced } from "../tracing.js";
import { withVisibleBreaks } from "../watch/visible-breaks.js";
import type { WatchOptions } from "../watch/watch.js";
import type { WatchEvent } from "../watch/watch-event.js";
import { type Fence, lastBefore } from "./fence.js";
import { type Confirm, firstEvent } from "./first-event.js";

const watchRetryMs = 1_000;
const finalErrorCodes: ReadonlySet<ErrorCode> = new Set(["client/closed", "etcd/permission-denied"]);

/** The dependencies of a `WaitQueue`. */
export type WaitQueuePorts = KeyspacePorts & { readonly leases: Leases };

/** A waiter's key, relative to the queue's prefix, and its create revision, which is its position. */
export type QueueKey = Readonly<{
  key: string;
  createRevision: bigint;
  /** Reports that the key must be deleted: a restore has replaced it by an older one, or put another ahead of it. */
  onStray(createRevision: bigint): void;
}>;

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

  fenceOf({ key, createRevision }: QueueKey): Fence {
    return { key: this.keyspace.keyBytes(key), revision: createRevision, queuePrefix: this.keyspace.keyBytes("") };
  }

  /**
   * Waits until every older key is gone.
   * @param beforeWaiting is called whenever an older key is found. It can throw to give up.
   * @returns a revision at which the key existed and was the first.
   * @throws ClientError "client/lock-lost" if the key itself is deleted first.
   */
  async waitUntilFirst(queueKey: QueueKey, signal: AbortSignal, beforeWaiting?: () => void): Promise<bigint> {
    for (;;) {
      const before = await this.keyspace.read(prefix(""), { ...lastBefore(queueKey.createRevision), signal });
      const [predecessor] = before.entries;
      if (predecessor === undefined) return this.#checkKey(queueKey, signal);
      beforeWaiting?.();
      const options = { startRevision: before.header.revision + 1n, only: "delete", signal } as const;
      const confirm: Confirm = (ended) => this.#confirmPosition(queueKey, predecessor.key, ended);
      await traced(this.#ports.caller.ports.tracer, "client.wait-lock", async (span) => {
        const release = await this.waitForEvent(predecessor.key, options, confirm);
        if (release !== undefined) linkToEvent(span, release);
        else await this.#checkKey(queueKey, signal);
      });
    }
  }

  /**
   * Calls `onGone` when the holder's key is deleted, directly or with its lease. The next waiter takes over at that
   * moment, long before a renewal of the lease would reveal the loss. A restore after which the key is not the first
   * is a loss too.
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
    const confirm: Confirm = (ended) => this.#confirmPosition(queueKey, undefined, ended);
    for (let revision: bigint | undefined = since; ;) {
      try {
        if (revision !== undefined) {
          const options = { startRevision: revision + 1n, only: "delete", signal } as const;
          if (await this.waitForEvent(queueKey.key, options, confirm)) return;
        }
        const { own, predecessor, revision: now } = await this.#position(queueKey, signal);
        if (own === undefined) return;
        if (own !== queueKey.createRevision || predecessor !== undefined) return queueKey.onStray(own);
        revision = now;
      } catch (error) {
        if (!(error instanceof ClientError) || signal.aborted || finalErrorCodes.has(error.code)) throw error;
        // The lease may outlive this failure, and the key must be watched for as long.
        await this.#ports.caller.pause(watchRetryMs, signal);
        // A restored cluster has other revisions, so the key is read again first.
        revision = undefined;
      }
    }
  }

  /** Reads the key's create revision and the key ahead of it, at one revision. */
  async #position({ key, createRevision }: QueueKey, signal: AbortSignal) {
    const { op } = this.keyspace;
    const success = [op.read(key, { keysOnly: true }), op.read(prefix(""), lastBefore(createRevision))];
    const { header, results } = await commitTxn(this.#ports.caller, { success }, { signal });
    const [own, predecessor] = results.map(({ entries }) => entries[0]);
    return { own: own?.createRevision, predecessor: predecessor?.key, revision: header.revision };
  }

  /** @returns a revision at which the key is in the queue, right behind `expected`, or undefined if it is not there. */
  async #confirmPosition(queueKey: QueueKey, expected: string | undefined, signal: AbortSignal) {
    const { own, predecessor, revision } = await this.#position(queueKey, signal);
    return own === queueKey.createRevision && predecessor === expected ? revision : undefined;
  }

  /** @returns a revision at which the key existed. @throws ClientError "client/lock-lost" */
  async #checkKey(queueKey: QueueKey, signal: AbortSignal): Promise<bigint> {
    const { entries, header } = await this.keyspace.read(queueKey.key, { signal, keysOnly: true });
    if (entries[0]?.createRevision === queueKey.createRevision) return header.revision;
    // Only a restore brings back the key of an earlier call.
    if (entries[0] !== undefined && entries[0].createRevision < queueKey.createRevision)
      queueKey.onStray(entries[0].createRevision);
    throw lockLostError(queueKey.key);
  }

  /** Waits for the first event in the queue. @returns undefined if the caller must read the queue again. */
  waitForEvent(
    target: string | Span<string>,
    options: WatchOptions,
    confirm?: Confirm,
  ): Promise<WatchEvent<string, Uint8Array> | undefined> {
    // A member that is cut off from the leader would stay silent about the event.
    const watch = this.keyspace.watch(target, withVisibleBreaks({ ...options, hasLeader: options.hasLeader ?? true }));
    return firstEvent(this.#ports.caller, watch, confirm);
  }
}

export function lockLostError(key: string): ClientError {
  return new ClientError({
    code: "client/lock-lost",
    message: `the key "${key}" is gone: it was deleted, or its lease has ended`,
  });
}
