import { useCallback, useEffect, useRef, useState } from "preact/hooks";
import { useApp } from "../app.js";
import { isTransient } from "../member/gateway.js";

/** A question that is asked once, and that nobody has answered, is asked again after this time. */
const unansweredMs = 3000;

/** The result of the last attempt: a value or an error, never both. Neither is set before the first. */
export type Polled<T> = Readonly<{ value: T | undefined; error: unknown; askAgain: () => void }>;

type PollOptions = Readonly<{
  /** Absent to ask until there is an answer, also while the page is hidden: it is there when somebody comes. */
  everyMs?: number | undefined;
  /** What the question is about. A result is never returned for other values than those it was asked with. */
  about?: readonly unknown[];
  /** A change of these asks again at once. The last result stays until the next one arrives. */
  againOn?: readonly unknown[];
}>;

type Result<T> = Readonly<{ about: readonly unknown[]; value?: T; error?: unknown }>;

/** Asks now and then again and again, one question at a time, and not while nobody looks at the page. A new login asks again. */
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
