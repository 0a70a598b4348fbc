// Exports for the other packages of this repository. They can change in any release.
export { allRanges } from "./archive/catalog.js";
export { defaultTimeline, isCandidate } from "./archive/lineage.js";
export { hasObject, probeWrite, readObjectMetadata } from "./archive/objects.js";
export { restoredFromKey, restoredRevisionKey } from "./archive/writer.js";
export type { EtcdDeviations, Segment } from "./format/content.js";
export { freeBuffer } from "./free-buffer.js";
export { parseTimelineName } from "./restore/branches.js";
export { intendedTimeline, selectTimelines } from "./restore/choose-point.js";
export { describeMark } from "./restore/problem.js";
export type { OpenReplica } from "./restore/replica.js";
export { timelineNameOf } from "./restore/restore-point.js";
export { parseS3Endpoint } from "./store/store-url.js";
