export { ApiStateReporter } from "./api-state-reporter.js";
export { Leadership } from "./leadership.js";
export { ReadIndexQueue, type WaitingRead } from "./read-index-queue.js";
