import { abortedError, ClientError } from "../client-error.js";
import { checkedMs } from "../clock.js";
import { follow } from "../interrupt.js";
import type { HeldLease } from "../lease/held-lease.js";
import { Claim } from "./claim.js";
import type { LinePorts, Place, WaitingLine } from "./queue.js";
import { Tenure } from "./tenure.js";

type Request = Readonly<{
  line: WaitingLine;
  /** The caller's lease, or the TTL in seconds of one that is granted for this call alone. */
  lease: HeldLease | { readonly ownTtlSeconds: number };
  signal: AbortSignal | undefined;
  timeoutMs: number | undefined;
  timeoutMessage: string;
  /** Called when another call is ahead. It can throw to give up. */
  beforeWaiting?: (() => void) | undefined;
  enter(claim: Claim, signal: AbortSignal): Promise<Place>;
}>;

type Acquired = Readonly<{ place: Place; tenure: Tenure; release(): Promise<void> }>;

/** Waits to be first in the queue of a lock or an election. A failure releases whatever the call has created. */
export async function acquire({ caller, leases }: LinePorts, request: Request): Promise<Acquired> {
  const { line, signal, timeoutMs } = request;
  const late = new AbortController();
  const timer =
    timeoutMs === undefined
      ? undefined
      : caller.ports.clock.after(checkedMs("timeoutMs", timeoutMs), () => late.abort());
  const given = follow(signal);
  try {
    // Once the lock is held, `Tenure` reports a loss of the call's own lease. Before that, the loss fails the wait.
    const lease =
      "ownTtlSeconds" in request.lease
        ? await leases.hold({ ttlSeconds: request.lease.ownTtlSeconds, signal, timeoutMs, onLost: () => {} })
        : request.lease;
    const belongsTo = lease === request.lease ? "caller" : "own";
    const claim = new Claim(caller, line, lease);
    // No other call shares this lease, and revoking it deletes the key and fails delayed requests, so no cleanup is
    // needed.
    if (belongsTo === "own") claim.forget();
    const leave = () => (belongsTo === "own" ? lease.release() : claim.leave());
    try {
      const any = AbortSignal.any([lease.quietSignal, late.signal, given.signal]);
      caller.checkActive(any);
      if (claim.hasRival) request.beforeWaiting?.();
      const place = await request.enter(claim, any);
      const since = await line.waitForTurn(place, any, request.beforeWaiting);
      caller.checkActive(any);
      const tenure = new Tenure(line, { ...place, since }, { lease, belongsTo }, () => claim.lost());
      const release = () => {
        tenure.end();
        return leave();
      };
      return { place, tenure, release };
    } catch (error) {
      let failure = error;
      if (lease.quietSignal.aborted) failure = lease.quietSignal.reason;
      else if (late.signal.aborted)
        failure = new ClientError({ code: "client/deadline", message: request.timeoutMessage });
      else if (signal?.aborted === true) failure = abortedError(signal, {}, false);
      else if (timeoutMs !== undefined) failure = withoutDeadline(error);
      await caller.awaitCleanup(leave());
      throw failure;
    }
  } finally {
    timer?.cancel();
    given.stop();
  }
}

/** Reports the timeout of a single request as "client/unreachable", since the deadline of the wait has not passed. */
function withoutDeadline(error: unknown): unknown {
  if (!(error instanceof ClientError) || error.code !== "client/deadline") return error;
  const { mayHaveRun, method, endpoint } = error;
  const message = "no member has completed a request within the client's timeout";
  return new ClientError({ code: "client/unreachable", message, mayHaveRun, method, endpoint, cause: error });
}
