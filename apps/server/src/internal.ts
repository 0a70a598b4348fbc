// Exports for the simulation. They can change in any release.
export { ContinuousBackup } from "./features/backup/continuous-backup.js";
export { simulatedOptions } from "./lifecycle/start/simulated-options.js";
export { Runtime } from "./lifecycle/process/runtime.js";
