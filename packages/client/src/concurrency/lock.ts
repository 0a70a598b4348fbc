import type { Span } from "@opentelemetry/api";
import type { CallOptions } from "../call-options.js";
import { checkCallOptions } from "../checks.js";
import { ClientError } from "../client-error.js";
import type { Bytes } from "../codec.js";
import { checkHeld, type HeldLease } from "../lease/held-lease.js";
import { traced } from "../tracing.js";
import { acquire } from "./acquire.js";
import type { Fence } from "./fence.js";
import { type WaitQueuePorts, WaitQueue } from "./wait-queue.js";
import type { Ownership } from "./ownership.js";
import type { OwnNames } from "../option-names.js";

const lockNames = { ttlSeconds: "any", lease: "any" } satisfies OwnNames<LockOptions>;

/** The options of a lock. */
export type LockOptions = Pick<CallOptions, "signal"> & {
  /** Waits at most so long, in milliseconds. Default: for ever. */
  readonly timeoutMs?: number | undefined;
  /** The TTL of the lock's lease, which frees the lock if its holder dies. Default 15. Ignored with `lease`. */
  readonly ttlSeconds?: number | undefined;
  /**
   * An existing lease, which several locks can share. Calls that share it still exclude each other. It is not released
   * with the lock.
   */
  readonly lease?: HeldLease | undefined;
};

/** A lock that is held. */
export class Lock implements AsyncDisposable {
  /** The key in the store that represents this holder of the lock. */
  readonly key: Uint8Array;
  /**
   * The create revision of the key, which is a fencing token: it increases from holder to holder. Send it to the
   * protected resource, which should reject older ones, or compare it in a transaction, as `client.transact` does with
   * `lock`.
   */
  readonly revision: bigint;
  /** @internal The prefix of the keys of the holder and all waiters. */
  readonly queuePrefix: Uint8Array;
  readonly #release: () => Promise<void>;
  readonly #ownership: Ownership;

  /** @internal */
  constructor(fence: Fence, ownership: Ownership, release: () => Promise<void>) {
    this.key = fence.key;
    this.revision = fence.revision;
    this.queuePrefix = fence.queuePrefix;
    this.#ownership = ownership;
    this.#release = release;
  }

  /**
   * Aborted when the lock is lost: with its lease, or because somebody has deleted its key. If it is never read, the loss goes to
   * the `signal` and `onLost` of the given lease, and is otherwise an unhandled rejection.
   */
  get signal(): AbortSignal {
    return this.#ownership.signal;
  }

  /** Safe to repeat. @throws ClientError */
  async release(): Promise<void> {
    await this.#release();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.release();
  }
}

/**
 * Waits for a lock.
 * @throws ClientError "client/aborted", "client/deadline", "client/lease-lost", "client/lock-lost". A request can end the wait
 * before `timeoutMs`: with "etcd/deadline-exceeded" or "etcd/timeout" if the member times out, as it does without a quorum,
 * and with "client/unreachable" if no member responds within the client's timeout.
 */
export async function acquireLock(
  ports: WaitQueuePorts,
  name: Bytes,
  options: LockOptions,
  beforeWaiting?: () => void,
): Promise<Lock> {
  checkCallOptions(options, lockNames);
  if (options.lease !== undefined) checkHeld(options.lease);
  const { signal, timeoutMs, ttlSeconds = 15 } = options;
  const waitQueue = new WaitQueue(ports, name);
  const displayName = typeof name === "string" ? name : new TextDecoder().decode(name);
  const { queueKey, ownership, release } = await acquire(ports, {
    waitQueue,
    lease: options.lease ?? { ownTtlSeconds: ttlSeconds },
    signal,
    timeoutMs,
    beforeWaiting,
    timeoutMessage: `the lock "${displayName}" was not free in time`,
    enter: (acquisition, ended) => acquisition.enter(new Uint8Array(0), ended),
  });
  const unlock = () => traced(ports.caller.ports.tracer, "client.unlock", release);
  return new Lock(waitQueue.fenceOf(queueKey), ownership, unlock);
}

/** @returns undefined where `acquireLock` would wait for another call. */
export async function tryLock(
  ports: WaitQueuePorts,
  name: Bytes,
  options: LockOptions,
  span: Span,
): Promise<Lock | undefined> {
  const taken = new ClientError({ code: "client/conflict", message: "the lock is taken" });
  const throwIfTaken = () => {
    throw taken;
  };
  const lock = await acquireLock(ports, name, options, throwIfTaken).catch((error) =>
    error === taken ? undefined : Promise.reject(error),
  );
  span.setAttribute("client.acquired", lock !== undefined);
  return lock;
}
