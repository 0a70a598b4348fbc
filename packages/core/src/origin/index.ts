export { isCopy } from "./copy.js";
export { DivergedDataError } from "./diverged-data-error.js";
export {
  beforeInstall,
  type DataDirectoryView,
  initialState,
  isBeforeElection,
  isRecovered,
  isUnusedRestore,
  isVerified,
  type LogPosition,
  type MarkerWrite,
  markRecovered,
  mayRecordSnapshot,
  openDirectory,
  type OriginEvent,
  type OriginState,
  staleMarkers,
  statementBeforeStart,
  statementDuringRepair,
  statementOf,
  step,
} from "./machine.js";
export {
  decodeHistory,
  decodeStatement,
  describeStatement,
  encodeStatement,
  historyPath,
  isConflict,
  type OriginStatement,
  type PeerHistory,
  predatesPeerCluster,
} from "./statement.js";
export { believesRemoval, type Call, decideCall } from "./verdict.js";
