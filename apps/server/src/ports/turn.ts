import type { Turn } from "../core/contract/process-ports.js";

const settled = Promise.resolve();

/** The implementation on Node's event loop. */
export const realTurn: Turn = (run, after) => {
  if (after === "read") void settled.then(run);
  else setImmediate(run);
};
