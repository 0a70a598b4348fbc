import type { Connection, EndpointSet } from "./endpoint-set.js";
import type { UnaryOutcome } from "./transport.js";

/** The outcome of an attempt, and where it came from. */
export type AttemptResult = Readonly<{ connection: Connection; outcome: UnaryOutcome }>;

/**
 * Sends a read, and also sends it to another endpoint if health probes find the first one down or slow. The first
 * attempt continues, because a large response can itself be what delays the probes. Each endpoint gets the read at most
 * once. The result is the first response, or else the last failure.
 */
export function hedgedRead(
  endpoints: EndpointSet,
  first: Connection,
  signal: AbortSignal | undefined,
  send: (connection: Connection, signal: AbortSignal) => Promise<UnaryOutcome>,
): Promise<AttemptResult> {
  const attemptsAbort = new AbortController();
  const abort = (): void => attemptsAbort.abort();
  const tried: Connection[] = [];
  let monitor: { cancel(): void } | undefined;
  if (signal?.aborted === true) abort();
  signal?.addEventListener("abort", abort);
  return new Promise<AttemptResult>((resolve, reject) => {
    const start = (connection: Connection): void => {
      tried.push(connection);
      monitor?.cancel();
      monitor = endpoints.policy.monitor(connection, "call", () => {
        const other = endpoints.policy.preferred().find((one) => !tried.includes(one));
        if (other !== undefined) start(other);
      });
      send(connection, attemptsAbort.signal).then((outcome) => {
        if (outcome.kind === "answer" || connection === tried.at(-1)) resolve({ connection, outcome });
      }, reject);
    };
    start(first);
  }).finally(() => {
    monitor?.cancel();
    signal?.removeEventListener("abort", abort);
    if (tried.length > 1) abort();
  });
}
