// Exports for the other packages of this repository. They can change in any release.

// A `Guard` is a comparison in a transaction (etcd's `Compare`).
export type {
  Guard,
  HistoryRevision,
  KeyEvent,
  KeyRequest,
  KeyResult,
  KeySpan,
  KeyState,
  Operation,
  RevisionObservation,
} from "./linearizability/history.js";
export { KeySpace } from "./linearizability/key-space.js";
export { runReadmeExamples } from "./run-readme-example.js";
export { executeScript } from "./run-scripts.js";
// `settled` resolves once the pending promise callbacks have run.
export { settled } from "./simulated-clock.js";
export { PowerLoss, systemError } from "./simulated-disk.js";
export { SimulatedIncarnation, accurateClock } from "./simulated-incarnation.js";
export { reliableNetwork } from "./simulated-network.js";
