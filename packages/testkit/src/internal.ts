// Exports for the other packages of this repository. They can change in any release.
export type {
  Guard,
  HistoryRevision,
  KeyEvent,
  KeyRequest,
  KeyResult,
  KeySpan,
  KeyState,
  Operation,
  Sighting,
} from "./linearizability/history.js";
export { KeySpace } from "./linearizability/key-space.js";
export { runReadmeExamples } from "./run-readme-example.js";
export { answer } from "./run-scripts.js";
export { settled } from "./simulated-clock.js";
export { PowerLoss, systemError } from "./simulated-disk.js";
export { SimulatedLife, trueClock } from "./simulated-life.js";
export { calmNetwork } from "./simulated-network.js";
