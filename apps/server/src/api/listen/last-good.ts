/**
 * Reads something again at each call, and answers with what was read last when it cannot be read any more. `complain` hears of each new problem once.
 * @param read gets what it returned last, to return it again when nothing has changed.
 * @returns a function that throws only as long as nothing good was read.
 */
export function keepLastGood<Value extends object>(
  read: (last: Value | undefined) => Value,
  complain: (problem: string) => void,
): () => Value {
  let last: Value | undefined;
  let lastProblem: string | undefined;
  return () => {
    try {
      last = read(last);
      lastProblem = undefined;
    } catch (error) {
      if (last === undefined) throw error;
      const problem = error instanceof Error ? error.message : String(error);
      if (problem !== lastProblem) complain(problem);
      lastProblem = problem;
    }
    return last;
  };
}
