export { createFlow, type Flow, type FlowObserver, Flows, type WatcherObserver } from "./flows.js";
export { Scheduler, type WorkAccount } from "./scheduler.js";
