import type { Clock } from "@quorate/common";
import { type EndpointFailure, EndpointPolicy } from "@quorate/common/internal";
import { TransientJoinError, type JoinEndpoint, type JoinPorts, JoinRefused } from "./join-ports.js";

/** The pause doubles up to the maximum. Jitter keeps members that join at once from colliding again. */
const backoffMs = { first: 250, max: 4000 };
/** An unchanged reason is logged again after this long. */
const logRepeatMs = 30_000;

type Retry = Readonly<{
  /** The client URLs to try. There is at least one. */
  urls: readonly string[];
  /** The message that is logged when an attempt fails. */
  logMessage: string;
  /** Whether `JoinRefused` ends the attempts. */
  stopsOnFatalError: boolean;
  signal?: AbortSignal;
}>;

/**
 * Retries an attempt on the healthy endpoints, or on all if none is healthy, until it succeeds. An outage can last
 * arbitrarily long, so only the rate of attempts is limited.
 * @throws JoinRefused; the signal's reason.
 */
export async function retryEndpoints<Result>(
  retry: Retry,
  attempt: (endpoint: JoinEndpoint) => Promise<Result>,
  ports: JoinPorts,
): Promise<Result> {
  const policy = new EndpointPolicy<string>({
    clock: ports.clock,
    probe: (url, _, signal) => probe(url, ports, signal),
  });
  const close = (): void => policy.close();
  retry.signal?.throwIfAborted();
  retry.signal?.addEventListener("abort", close);
  try {
    policy.replace([...new Set(retry.urls)]);
    await new Promise<void>((resolve) => policy.whenReady(resolve));
    return await retryRounds(retry, policy, attempt, ports);
  } finally {
    retry.signal?.removeEventListener("abort", close);
    close();
  }
}

/** Checks an endpoint's health. It logs nothing, because the attempts report the errors. */
async function probe(url: string, ports: JoinPorts, signal: AbortSignal): Promise<EndpointFailure | undefined> {
  try {
    await attemptAt(ports.connect(url), (endpoint) => endpoint.list(), signal);
  } catch (failure) {
    if (failure instanceof TransientJoinError || failure instanceof JoinRefused)
      return { reason: failure.message, responds: false };
  }
  return undefined;
}

async function retryRounds<Result>(
  { logMessage, stopsOnFatalError, signal }: Retry,
  policy: EndpointPolicy<string>,
  attempt: (endpoint: JoinEndpoint) => Promise<Result>,
  ports: JoinPorts,
): Promise<Result> {
  const { clock, random, logger } = ports;
  const logged = new Map<string, { error: string; atMs: number }>();
  for (let limitMs = backoffMs.first; ; limitMs = Math.min(2 * limitMs, backoffMs.max)) {
    for (const url of policy.preferred()) {
      signal?.throwIfAborted();
      try {
        return await attemptAt(ports.connect(url), attempt, signal);
      } catch (failure) {
        signal?.throwIfAborted();
        if (stopsOnFatalError && failure instanceof JoinRefused) throw failure;
        if (!(failure instanceof TransientJoinError || failure instanceof JoinRefused)) throw failure;
        // Have the policy check the health of this endpoint again.
        policy.suspect(url);
        const { message: error, advice } = failure;
        const last = logged.get(url);
        if (last?.error === error && clock.monotonicMs() < last.atMs + logRepeatMs) continue;
        logged.set(url, { error, atMs: clock.monotonicMs() });
        logger.warn(logMessage, { endpoint: url, error, advice });
      }
    }
    await sleep(clock, random.integer(limitMs / 2, limitMs), signal);
  }
}

async function attemptAt<Result>(
  endpoint: JoinEndpoint,
  attempt: (endpoint: JoinEndpoint) => Promise<Result>,
  signal: AbortSignal | undefined,
): Promise<Result> {
  const close = (): void => endpoint.close();
  signal?.addEventListener("abort", close);
  try {
    return await attempt(endpoint);
  } finally {
    signal?.removeEventListener("abort", close);
    close();
  }
}

/** Waits for `ms`, or until the signal aborts. */
export function sleep(clock: Clock, ms: number, signal: AbortSignal | undefined): Promise<void> {
  return new Promise((resolve) => {
    const end = (): void => {
      timer.cancel();
      signal?.removeEventListener("abort", end);
      resolve();
    };
    const timer = clock.after(ms, end);
    signal?.addEventListener("abort", end);
  });
}
