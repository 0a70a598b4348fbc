/**
 * Runs something once what has arrived together has been taken in: all sockets that are readable now are read first. This is where requests become
 * batches. The simulated one runs it as the next event at the same time.
 * @param after "read": other sockets are not waited for, only the read that is being taken in.
 */
export type Turn = (run: () => void, after?: "read") => void;

const settled = Promise.resolve();

/** The real one. */
export const realTurn: Turn = (run, after) => {
  if (after === "read") void settled.then(run);
  else setImmediate(run);
};
