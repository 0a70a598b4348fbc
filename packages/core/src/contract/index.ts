export { ApplyProgress } from "./apply-progress.js";
export { type CertificateExpiry, clientSource, dayMs, warningTimeMs } from "./certificate-expiry.js";
export { decodeConnection, encodeConnection } from "./client-connection.js";
export { encodeClientLabel } from "./client-text.js";
export {
  anonymousCaller,
  type ApiState,
  type Caller,
  type CoreLink,
  type FromCore,
  localMemberCaller,
  type PasswordChange,
  type ToCore,
} from "./core-link.js";
export {
  type AutoCompactionOptions,
  type CallerOptions,
  type CoreObserver,
  type CoreOptions,
  type CorePorts,
  electionTimeoutMs,
  grpcOverheadBytes,
  type IntegrityOptions,
  type Limits,
  type MaintenanceOptions,
  type MemoryGauge,
  type MemoryOptions,
  noopObserver,
  type PasswordHasher,
  type RaftOptions,
  type ReconfigOptions,
  type ResponseBounds,
  responseBoundsMax,
  responseBoundsOf,
  schedulingOf,
  type StoreOptions,
  watchStreamBytesMin,
} from "./core-options.js";
export { expectsProgress } from "./expects-progress.js";
export { connectionFraction, FairShare, reserveFraction } from "./fair-share.js";
export type { ChangeRecorder, Feature, Features, GuardedWrite, LogGuard, WriteGuard } from "./feature.js";
export { isLeaving } from "./is-leaving.js";
export { isLinkFault, type LinkFault, linkFaults, type LinkState } from "./link-state.js";
export { PendingRequests, type RequestOwner } from "./pending-requests.js";
export type { CpuLimit, CpuUsage, MemoryPressure, RotatingFile, ThreadUsage, Turn, WorkTime } from "./process-ports.js";
export {
  currentVoters,
  isMajorityOfCopies,
  isQuorum,
  isQuorumWithout,
  listedVoters,
  quorumSize,
  reportedVoters,
  toleratesFailure,
  type Voters,
} from "./quorum.js";
export { canClaim, newestRecord, reportedWitness } from "./reported-witness.js";
export { Requesters } from "./requesters.js";
export { ResponseHeaders } from "./response-headers.js";
export { type Route, routesOf, type Rpc, type RpcCall, type RpcResult, type Rpcs, unaryHandler } from "./rpc.js";
export {
  fullService,
  isSameService,
  type ServiceCause,
  serviceCauses,
  ServiceLevel,
  type ServiceStatus,
} from "./service-level.js";
export { thresholds } from "./thresholds.js";
export type { WitnessStore } from "./witness-store.js";
export { type BackupRetention, type LiveOptions, storeLimitsOf } from "./live-options.js";
