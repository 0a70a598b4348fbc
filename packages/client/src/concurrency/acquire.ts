import { abortedError, ClientError, type ErrorCode } from "../client-error.js";
import { checkedMs } from "../clock.js";
import { follow } from "../interrupt.js";
import type { HeldLease } from "../lease/held-lease.js";
import { Acquisition } from "./acquisition.js";
import type { WaitQueuePorts, QueueKey, WaitQueue } from "./wait-queue.js";
import { Ownership } from "./ownership.js";

/** The failures with which the caller has given up waiting. They say nothing about its lease. */
const givenUpCodes: ReadonlySet<ErrorCode> = new Set(["client/aborted", "client/deadline", "client/conflict"]);

type AcquireRequest = Readonly<{
  waitQueue: WaitQueue;
  /** The caller's lease, or the TTL in seconds of one that is granted for this call alone. */
  lease: HeldLease | { readonly ownTtlSeconds: number };
  signal: AbortSignal | undefined;
  timeoutMs: number | undefined;
  timeoutMessage: string;
  /** Called when another call is ahead. It can throw to give up. */
  beforeWaiting?: (() => void) | undefined;
  /** Creates the caller's key in the queue. An `Acquisition` is one call's use of that key, including its cleanup. */
  enter(acquisition: Acquisition, signal: AbortSignal): Promise<QueueKey>;
}>;

/** The caller's key at the head of the queue. `ownership` watches for the loss of the lock or the leadership. */
type Acquired = Readonly<{ queueKey: QueueKey; ownership: Ownership; release(): Promise<void> }>;

/** Waits to be first in the queue of a lock or an election. A failure releases whatever the call has created. */
export async function acquire({ caller, leases }: WaitQueuePorts, request: AcquireRequest): Promise<Acquired> {
  const { waitQueue, signal, timeoutMs } = request;
  const timeoutAbort = new AbortController();
  const timer =
    timeoutMs === undefined
      ? undefined
      : caller.ports.clock.after(checkedMs("timeoutMs", timeoutMs), () => timeoutAbort.abort());
  // `follow` mirrors the signal in a native one, because `AbortSignal.any` does not work with a polyfill.
  const callerSignal = follow(signal);
  try {
    // Once the lock is held, `Ownership` reports a loss of the call's own lease. Before that, the loss fails the wait.
    const lease =
      "ownTtlSeconds" in request.lease
        ? await leases.hold({ ttlSeconds: request.lease.ownTtlSeconds, signal, timeoutMs, onLost: () => {} })
        : request.lease;
    const belongsTo = lease === request.lease ? "caller" : "own";
    const endUse = lease.useForLock();
    const acquisition = new Acquisition(caller, waitQueue, lease);
    // No other call shares this lease, and revoking it deletes the key and fails delayed requests, so no cleanup is
    // needed.
    if (belongsTo === "own") acquisition.detach();
    const leave = () => (belongsTo === "own" ? lease.release() : acquisition.leave());
    try {
      const anySignal = AbortSignal.any([lease.endedSignal, timeoutAbort.signal, callerSignal.signal]);
      caller.checkActive(anySignal);
      if (acquisition.hasOtherAcquisition) request.beforeWaiting?.();
      const queueKey = await request.enter(acquisition, anySignal);
      const acquiredRevision = await waitQueue.waitUntilFirst(queueKey, anySignal, request.beforeWaiting);
      caller.checkActive(anySignal);
      const ownership = new Ownership(waitQueue, { ...queueKey, acquiredRevision }, { lease, belongsTo }, () =>
        acquisition.onLost(),
      );
      const release = async () => {
        ownership.end();
        // The key of a lost lease expires by itself, so the outage that caused the loss must not fail the release too.
        if (lease.isLost) return caller.awaitCleanup(leave());
        await leave().catch((error: unknown) => {
          if (!lease.isLost || caller.isClosed) throw error;
        });
        if (!ownership.isLost) endUse();
      };
      return { queueKey, ownership, release };
    } catch (error) {
      let failure = error;
      if (lease.endedSignal.aborted) failure = lease.endedSignal.reason;
      else if (timeoutAbort.signal.aborted)
        failure = new ClientError({ code: "client/deadline", message: request.timeoutMessage });
      else if (signal?.aborted === true) failure = abortedError(signal, {}, false);
      else if (timeoutMs !== undefined) failure = withoutDeadline(error);
      await caller.awaitCleanup(leave());
      if (failure instanceof ClientError && givenUpCodes.has(failure.code)) endUse();
      throw failure;
    }
  } finally {
    timer?.cancel();
    callerSignal.stop();
  }
}

/** Reports the timeout of a single request as "client/unreachable", since the deadline of the wait has not passed. */
function withoutDeadline(error: unknown): unknown {
  if (!(error instanceof ClientError) || error.code !== "client/deadline") return error;
  const { mayHaveRun, method, endpoint } = error;
  const message = "no member has completed a request within the client's timeout";
  return new ClientError({ code: "client/unreachable", message, mayHaveRun, method, endpoint, cause: error });
}
