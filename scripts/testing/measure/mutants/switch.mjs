// @ts-check
// The mutated sources import this. It uses files, so that it also works in the threads and processes that a test starts.
import fs from "node:fs";

// Taken before a test can spy on them. `appendFileSync` would call the spy on `writeFileSync`.
const { readFileSync, writeFileSync } = fs;
/** @type {fs.WriteFileOptions} Without the encoding, Node writes through `fs.writeSync`, which a test may make fail. */
const appending = { flag: "a", encoding: "utf8" };

export const activeFile = new URL("active.log", import.meta.url);
/** Lines of `file PATH`, `test ID`, `done MILLISECONDS` and `reached MUTANT`, in the order in which they happened. */
export const eventFile = new URL("events.log", import.meta.url);

/** @type {{ reached: Set<string>, active?: Set<string> }} Vitest and Node may each load this module. */
const state = Reflect.get(globalThis, "mutantSwitch") ?? { reached: new Set() };
Reflect.set(globalThis, "mutantSwitch", state);

/** @param {string} event */
export function begin(event) {
  state.reached.clear();
  if (event.startsWith("file")) delete state.active;
  writeFileSync(eventFile, `${event}\n`, appending);
}

/** @param {string} id */
export function isMutantActive(id) {
  state.active ??= new Set(readFileSync(activeFile, "utf8").split("\n"));
  if (!state.reached.has(id)) {
    state.reached.add(id);
    writeFileSync(eventFile, `reached ${id}\n`, appending);
  }
  return state.active.has(id);
}
