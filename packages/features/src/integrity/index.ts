export type { DivertClients } from "./client-diversion.js";
export {
  CorruptionHandler,
  describeCorruption,
  type Restart,
  restartingMark,
  restoreAdvice,
} from "./corruption-handler.js";
export { type CorruptionMarker, readCorruptionMarker, writeCorruptionMarkerSync } from "./corruption-marker.js";
export { IntegrityFile, repairWindowDays } from "./integrity-file.js";
export { outvotedReasonPrefix } from "./peer-comparison.js";
export { decodeCopyHeader, describeObstacle, encodeCopyRequest } from "./repair-protocol.js";
