import { cpSync } from "node:fs";
import { convertInPlace } from "../src/conversion/convert-in-place.js";
import { ports, scratchDirectory } from "./scratch.js";

/** A member's directories below a common root. */
export function targetIn(root: string, hasWalDir: boolean) {
  return { dataDir: `${root}/old`, walDir: hasWalDir ? `${root}/wal` : undefined };
}

/** Converts a directory. @returns copies of its root as a crash before each change would leave it, and the result. */
export async function crashStates(root: string, hasWalDir: boolean): Promise<readonly string[]> {
  const states: string[] = [];
  const copy = (): void => {
    states.push(scratchDirectory());
    cpSync(root, states.at(-1) as string, { recursive: true });
  };
  await convertInPlace(targetIn(root, hasWalDir), { ...ports, beforeChange: copy });
  copy();
  return states;
}
