import { useCallback, useEffect, useRef, useState } from "preact/hooks";
import { useApp } from "../app.js";
import { isTransient } from "../member/gateway.js";

/** The delay before a one-time load is retried after a transient error. */
const unansweredMs = 3000;

/** The result of the last attempt: a value or an error, never both. Neither is set before the first. */
export type Polled<T> = Readonly<{ value: T | undefined; error: unknown; askAgain: () => void }>;

type PollOptions = Readonly<{
  /** The polling interval. Without it, the load is retried until a member responds, even while the page is hidden. */
  everyMs?: number | undefined;
  /** The query key. A result is returned only while these values equal those that it was loaded with. */
  about?: readonly unknown[];
  /** A change of these values reloads immediately. The previous result stays until the new one arrives. */
  againOn?: readonly unknown[];
}>;

type Result<T> = Readonly<{ about: readonly unknown[]; value?: T; error?: unknown }>;

/**
 * Loads data now and then periodically, one request at a time. Polling pauses while the page is hidden, and a new login
 * reloads.
 */
export function usePolled<T>(
  ask: (stop: AbortSignal) => Promise<T>,
  { everyMs, about = [], againOn = [] }: PollOptions = {},
): Polled<T> {
  const { token, needsLogin, needsCertificate } = useApp().connection;
  const [result, setResult] = useState<Result<T>>({ about });
  const [turn, setTurn] = useState(0);
  const latest = useRef(ask);
  latest.current = ask;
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
          if (isTransient(error)) waitMs ??= unansweredMs;
        }
      }
      if (waitMs !== undefined && !stop.signal.aborted) timer = setTimeout(next, waitMs);
    };
    void next();
    return () => {
      stop.abort();
      clearTimeout(timer);
    };
  }, [everyMs, turn, token.value, needsLogin.value, needsCertificate.value, ...about, ...againOn]);
  const askAgain = useCallback(() => setTurn((one) => one + 1), []);
  const isCurrent = about.every((one, at) => one === result.about[at]);
  return { value: isCurrent ? result.value : undefined, error: isCurrent ? result.error : undefined, askAgain };
}
