import type { Turn } from "@quorate/core/contract";

const settled = Promise.resolve();

/** The implementation on Node's event loop. */
export const realTurn: Turn = (run, after) => {
  if (after === "read") void settled.then(run);
  else setImmediate(run);
};
