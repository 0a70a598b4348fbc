import { messageOf } from "@quorate/common/internal";

/**
 * Wraps a function that reloads a value, so that the last good value is returned when a reload fails. `onError` is
 * called once for each new error.
 * @param read receives its previous result, which it can return if nothing has changed.
 * @returns a function that throws only if no read has ever succeeded.
 */
export function keepLastGood<Value extends object>(
  read: (last: Value | undefined) => Value,
  onError: (problem: string) => void,
): () => Value {
  let last: Value | undefined;
  let lastProblem: string | undefined;
  return () => {
    try {
      last = read(last);
      lastProblem = undefined;
    } catch (error) {
      if (last === undefined) throw error;
      const problem = messageOf(error);
      if (problem !== lastProblem) onError(problem);
      lastProblem = problem;
    }
    return last;
  };
}
