import { useState } from "preact/hooks";

/** The state of an asynchronous user action: whether it is running, and its last error. */
export type AsyncAction = Readonly<{
  isBusy: boolean;
  error: unknown;
  /** Runs the action, and stores a failure in `error` instead of throwing it. */
  attempt: (act: () => Promise<void>) => Promise<void>;
}>;

/** Runs one action at a time. Calls while it is busy, such as from a double click, are ignored. */
export function useAsyncAction(): AsyncAction {
  const [isBusy, setBusy] = useState(false);
  const [error, setError] = useState<unknown>();
  const attempt = async (act: () => Promise<void>): Promise<void> => {
    if (isBusy) return;
    setBusy(true);
    setError(undefined);
    try {
      await act();
    } catch (reason) {
      setError(reason);
    } finally {
      setBusy(false);
    }
  };
  return { isBusy, error, attempt };
}
