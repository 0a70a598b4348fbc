export { LoadCounter } from "./load-counter.js";
export type { LoadPeriod } from "./load-period.js";
export { ThreadLoad } from "./thread-load.js";
