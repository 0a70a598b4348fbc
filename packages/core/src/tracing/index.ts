export { startChildSpan } from "./child-span.js";
export type { OnsetKind } from "./fault-onsets.js";
export { type Interruption, type InterruptionKind, interruptionKinds, type KnownLeader } from "./interruptions.js";
export { microseconds } from "./microseconds.js";
export { packageTracer } from "./package-tracer.js";
export { ifSampled, isSampled, traceField } from "./sampled.js";
export { type EntryStages, type QueueTime, StageRecorder } from "./stages.js";
export { startPastWait, type WaitPorts } from "./wait-span.js";
