export { Background, systemEnvironment } from "./background.js";
export {
  authorityExtensions,
  type Certificates,
  certificatesIn,
  issueCertificate,
  makeCertificates,
  openssl,
} from "./certificates.js";
export { check, finishChecks, isInstalled, report, reportRounds, skip, skipSuite } from "./checks.js";
export { Cluster, type ClusterOptions } from "./cluster.js";
export { ControlGroup, type Limits } from "./control-group.js";
export { findFreePort } from "./free-port.js";
export { buildGoProgram } from "./go-program.js";
export { type Explanation, Incidents } from "./incidents.js";
export { type Identity, makeIdentity, makeKubeconfig, type Store, startApiServer } from "./kubernetes.js";
export {
  checkoutLauncher,
  killMembers,
  type MemberExit,
  type MemberOptions,
  MemberProcess,
  memberBinary,
} from "./member-process.js";
export { metricTotal, rejectionsMetric } from "./metrics.js";
export { isModelWrite, type ModelFault, ModelRejection, type ModelRequest, ModelStore } from "./model-store.js";
export { isolated } from "./namespaces.js";
export { openNotifySocket } from "./notify-socket.js";
export { openModelStore } from "./open-model-store.js";
export { type Cut, PeerProxy, type Slowness } from "./peer-proxy.js";
export { anonymousBytesOf, cpuSecondsOf, directoryBytesOf, writtenBytesOf } from "./process-usage.js";
export { type ProgramExit, type ProgramOptions, ProgramProcess } from "./program-process.js";
export { isPythonEnvironment, pythonCommand } from "./python.js";
export { prepareS3Target } from "./s3-target.js";
export { serveModelStore } from "./serve-model-store.js";
export { runSoak, type SoakStep, soakOptions } from "./soak.js";
export { type Coverage, coverageGoal, coverageOf, type TimedSpan } from "./span-coverage.js";
export { eventually, type PollOptions, until } from "./until.js";
