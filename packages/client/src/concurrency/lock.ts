import type { CallOptions } from "../call-options.js";
import { abortedError, ClientError } from "../client-error.js";
import { type Bytes, toBytes } from "../codec.js";
import { checkHeld, type HeldLease } from "../lease/held-lease.js";
import { type LinePorts, type Place, WaitingLine } from "./queue.js";
import { Tenure, type TenureLease } from "./tenure.js";

/** What can be asked of a lock. */
export type LockOptions = Pick<CallOptions, "signal"> & {
  /** Waits at most so long, in milliseconds. Default: for ever. */
  readonly timeoutMs?: number | undefined;
  /** The lock goes when its holder has been gone for so long. Default 15. Not used with `lease`. */
  readonly ttlSeconds?: number | undefined;
  /** A lease that is held already: several locks can live with one. It is not released with the lock. */
  readonly lease?: HeldLease | undefined;
};

/** A lock that is held. */
export class Lock implements AsyncDisposable {
  /** The key that stands for it in the store. */
  readonly key: Uint8Array;
  /**
   * Grows from holder to holder: a fencing token. Send it along with what the lock protects, and refuse older ones there; or make it
   * a condition of transactions: the key's create revision. `client.transact` does that with `lock`.
   */
  readonly revision: bigint;
  readonly #release: () => Promise<void>;
  readonly #tenure: Tenure;

  /** @internal */
  constructor(place: { key: Uint8Array; revision: bigint }, tenure: Tenure, release: () => Promise<void>) {
    this.key = place.key;
    this.revision = place.revision;
    this.#tenure = tenure;
    this.#release = release;
  }

  /**
   * Aborted when the lock is lost: with its lease, or because somebody has deleted its key. Who never asks for it gets an unhandled
   * rejection instead.
   */
  get signal(): AbortSignal {
    return this.#tenure.signal;
  }

  /** Safe to repeat. @throws ClientError */
  async release(): Promise<void> {
    this.#tenure.end();
    await this.#release();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.release();
  }
}

/** Waits for a lock. @throws ClientError "client/aborted", "client/deadline", "client/lease-lost", "client/lock-lost" */
export async function acquireLock(ports: LinePorts, name: Bytes, options: LockOptions): Promise<Lock> {
  if (options.lease !== undefined) checkHeld(options.lease);
  const { signal, timeoutMs, ttlSeconds = 15 } = options;
  const late = new AbortController();
  const timer = timeoutMs === undefined ? undefined : ports.caller.ports.clock.after(timeoutMs, () => late.abort());
  try {
    // The lock itself tells of a loss, once it is held; until then the wait fails with it.
    const held: TenureLease =
      options.lease === undefined
        ? { lease: await ports.leases.hold({ ttlSeconds, signal, onLost: () => {}, timeoutMs }), belongsTo: "own" }
        : { lease: options.lease, belongsTo: "caller" };
    return await waitForLock(ports, name, held, { signal, late: late.signal });
  } finally {
    timer?.cancel();
  }
}

async function waitForLock(
  ports: LinePorts,
  name: Bytes,
  held: TenureLease,
  { signal, late }: { readonly signal: AbortSignal | undefined; readonly late: AbortSignal },
): Promise<Lock> {
  const { lease } = held;
  const whole = AbortSignal.any([lease.quietSignal, late, ...(signal === undefined ? [] : [signal])]);
  const line = new WaitingLine(ports, name);
  let place: Place | undefined;
  let since: bigint;
  const release = async () => {
    if (held.belongsTo === "own") await lease.release();
    else if (place !== undefined) await line.leave(place);
  };
  try {
    place = await line.enter(lease.id, new Uint8Array(0), whole);
    since = await line.waitForTurn(place, whole);
  } catch (error) {
    // The wait has failed; that a place is left behind as well is worth no second error: it goes with its lease.
    await release().catch(() => {});
    if (lease.isLost) throw lease.quietSignal.reason;
    if (late.aborted) throw lateError(name);
    throw signal?.aborted === true ? abortedError(signal, {}, false) : error;
  }
  const key = joined(toBytes(name), toBytes(`/${place.key}`));
  return new Lock({ key, revision: place.createRevision }, new Tenure(line, { ...place, since }, held), release);
}

function lateError(name: Bytes): ClientError {
  const shown = typeof name === "string" ? name : new TextDecoder().decode(name);
  return new ClientError({ code: "client/deadline", message: `the lock "${shown}" was not free in time` });
}

function joined(head: Uint8Array, tail: Uint8Array): Uint8Array {
  const whole = new Uint8Array(head.length + tail.length);
  whole.set(head);
  whole.set(tail, head.length);
  return whole;
}
