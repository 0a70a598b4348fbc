/**
 * Runs a callback at the end of the current event loop iteration, after all readable sockets have been read. That is
 * how requests are batched. A simulation runs it as the next event at the same virtual time.
 * @param after with "read", it runs right after the current read, without waiting for other sockets.
 */
export type Turn = (run: () => void, after?: "read") => void;

const settled = Promise.resolve();

/** The implementation on Node's event loop. */
export const realTurn: Turn = (run, after) => {
  if (after === "read") void settled.then(run);
  else setImmediate(run);
};
