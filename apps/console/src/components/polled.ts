import { useCallback, useEffect, useRef, useState } from "preact/hooks";
import { useApp } from "../app.js";
import { isTransient } from "../member/gateway.js";

/** The delay before a one-time load is retried after a transient error. */
const retryAfterMs = 3000;

/** The result of the last attempt: a value or an error, never both. Neither is set before the first. */
export type Polled<T> = Readonly<{ value: T | undefined; error: unknown; refetch: () => void }>;

type PollOptions = Readonly<{
  /** The polling interval. Without it, the load is retried until a member responds, even while the page is hidden. */
  everyMs?: number | undefined;
  /** The query key. A result is returned only while these values equal those that it was loaded with. */
  about?: readonly unknown[];
  /** A change of these values reloads immediately. The previous result stays until the new one arrives. */
  refetchOn?: readonly unknown[];
}>;

type Result<T> = Readonly<{ about: readonly unknown[]; value?: T; error?: unknown }>;

/**
 * Loads data now and then periodically, one request at a time. Polling pauses while the page is hidden, and a new login
 * reloads.
 */
export function usePolled<T>(
  load: (stop: AbortSignal) => Promise<T>,
  { everyMs, about = [], refetchOn = [] }: PollOptions = {},
): Polled<T> {
  const { token, needsLogin, needsCertificate } = useApp().connection;
  const [result, setResult] = useState<Result<T>>({ about });
  const [refetchCount, setRefetchCount] = useState(0);
  // The newest `load` function. A ref keeps a new closure from restarting the polling.
  const latest = useRef(load);
  latest.current = load;
  useEffect(() => {
    const stop = new AbortController();
    let timer: ReturnType<typeof setTimeout> | undefined;
    const next = async (): Promise<void> => {
      let waitMs = everyMs;
      if (everyMs === undefined || !document.hidden) {
        try {
          const value = await latest.current(stop.signal);
          if (!stop.signal.aborted) setResult({ about, value });
        } catch (error) {
          if (!stop.signal.aborted) setResult({ about, error });
          if (isTransient(error)) waitMs ??= retryAfterMs;
        }
      }
      if (waitMs !== undefined && !stop.signal.aborted) timer = setTimeout(next, waitMs);
    };
    void next();
    return () => {
      stop.abort();
      clearTimeout(timer);
    };
  }, [everyMs, refetchCount, token.value, needsLogin.value, needsCertificate.value, ...about, ...refetchOn]);
  const refetch = useCallback(() => setRefetchCount((one) => one + 1), []);
  const isCurrent = about.every((one, at) => one === result.about[at]);
  return { value: isCurrent ? result.value : undefined, error: isCurrent ? result.error : undefined, refetch };
}
