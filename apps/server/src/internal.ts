// Exports for the simulation. They can change in any release.
export { ContinuousBackup } from "@quorate/features/backup";
export { simulatedOptions } from "./lifecycle/start/simulated-options.js";
// `Runtime` adapts V8's settings to the load, and frees memory when the process nears its limit.
export { Runtime } from "./lifecycle/process/runtime.js";
