// Exports for the other packages of this repository. They can change in any release.
export { probeEndpoint } from "./endpoint-probe.js";
export { effectOf } from "./method-effects.js";
export { originalMessage } from "./deadline.js";
