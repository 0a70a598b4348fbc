export { ApplyMonitor, lagMaxMs } from "./apply-monitor.js";
export type { PeerLoad } from "./core-load.js";
export {
  findFasterDisk,
  isShortOfCpu,
  isSyncCpuBound,
  isThrottled,
  latestSyncUs,
  slowSyncUs,
  throttledDelayUs,
} from "./disk-speed.js";
export { type Cause, factOf, finding, type FindingKind, findingKinds, isNearQuota } from "./finding.js";
