// Exports for the simulation. They can change in any release.
export { ContinuousBackup } from "./features/backup/continuous-backup.js";
export { simulatedOptions } from "./start/simulated-options.js";
export { Runtime } from "./process/runtime.js";
