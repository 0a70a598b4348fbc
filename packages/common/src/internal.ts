// Exports for the other packages of this repository. They can change in any release.
export { verificationErrorOf } from "./tls/openssl-verdict.js";
export { cgroupsOf, type ReadText, readText } from "./system/cgroup.js";
export { containerMemory } from "./system/container-memory.js";
export { FileLocks, type Unlock } from "./system/file-locks.js";
export { copyOwnerAndMode, inheritOwner, inheritOwnerInBackground } from "./system/ownership.js";
export { findDirectoryProblem, findPathFlagProblem, findPathProblem } from "./system/path-encoding.js";
export { ifAvailable, loadSystemCalls, type SystemCall, type SystemCalls } from "./system/system-calls.js";
export { checkOptionNames } from "./arguments.js";
export { copyBytes } from "./bytes.js";
export { consoleErrorLogger } from "./console-logger.js";
export { interruptible } from "./interruptible.js";
export { normalizedPem } from "./pem.js";
export { readCredentialText } from "./saved-text.js";
export { type EndpointFault, EndpointPolicy, type ProbeKind } from "./net/endpoint-policy.js";
export { firstConnected } from "./net/dial.js";
export { readRereadable } from "./rereadable.js";
export { reloading } from "./reloading.js";
export { exitDespiteLookups, tryExitAtOnce } from "./system/exit.js";
