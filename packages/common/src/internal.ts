// Exports for the other packages of this repository. They can change in any release.
export { explainAddonFailure } from "./addon-failure.js";
export {
  checkArray,
  checkNumber,
  checkOneOf,
  checkOptionNames,
  checkOptions,
  checkPath,
  invalidArgument,
  isBytes,
  toBytes,
} from "./arguments.js";
export { assertNever } from "./assert.js";
export { ByteSlab } from "./byte-slab.js";
export { copyBytes, equalBytes, joinBytes, prefixEnd } from "./bytes.js";
export { describeFault, messageOf, parseJsonText, systemCodeOf, toError, withCode } from "./coded-error.js";
export { consoleErrorLogger } from "./console-logger.js";
export { conversionGrowthMax, quotaForConverted } from "./converted-size.js";
export { type EtcdDifference, etcdDifference, etcdDifferences, fixedIn } from "./etcd-differences.js";
export { freeBytesOf } from "./free-space.js";
export { type GoFlagItem, scanGoFlags } from "./go-flags.js";
export {
  formatGoBytes,
  formatGoDuration,
  formatGoFixed,
  type GoIntegerType,
  type GoParsed,
  parseGoBool,
  parseGoDuration,
  parseGoInteger,
  quoteGoBytes,
  quoteGoText,
} from "./go-text.js";
export { grpcCodes } from "./grpc-codes.js";
export { formatId } from "./format-id.js";
export { interruptible } from "./interruptible.js";
export { decodeJson, encodeJson, hasSharedObject } from "./json.js";
export type { MetricLabels } from "./meter.js";
export {
  canonicalAddress,
  type HostPort,
  joinHostPort,
  splitHostPort,
  tcpKeepAliveMs,
  unmappedAddress,
  withoutZone,
} from "./net/address.js";
export { type DialRoute, firstConnected } from "./net/dial.js";
export { type EndpointFailure, EndpointPolicy, type ProbeKind } from "./net/endpoint-policy.js";
export { lookUpAddresses, lookUpNames } from "./net/name-lookup.js";
export { openTunnel } from "./net/proxy-tunnel.js";
export { sniNameOf, authorityOf, serverNameOf } from "./net/server-address.js";
export { lookUpService } from "./net/service-lookup.js";
export { isNoSpace } from "./no-space.js";
// `Pacing` inserts pauses between the steps of background work.
export { Pacing, pauseMsAfter } from "./pacing.js";
export type { OriginChecker, SnapshotSink } from "./peer-network.js";
export { normalizedPem } from "./pem.js";
export { productVersion } from "./product-version.js";
export { RejectionLog } from "./rejection-log.js";
// `reloading` loads credentials again when they are used, at most once a second.
export { reloading } from "./reloading.js";
export { readRereadable } from "./rereadable.js";
export { RpcConventions } from "./rpc-conventions.js";
export { encodingOf, readCredentialText } from "./saved-text.js";
export { cgroupsOf, type ReadText, readText } from "./system/cgroup.js";
export { containerMemory } from "./system/container-memory.js";
export { exitDespiteLookups, tryExitAtOnce } from "./system/exit.js";
export { FileLocks, type Unlock } from "./system/file-locks.js";
export { copyOwnerAndMode, inheritOwner, inheritOwnerInBackground } from "./system/ownership.js";
export { findDirectoryProblem, findPathFlagProblem, findPathProblem } from "./system/path-encoding.js";
export { ifAvailable, loadSystemCalls, type SystemCall, type SystemCalls } from "./system/system-calls.js";
export { isolatedThreadOptions } from "./system/thread-options.js";
export { bufferBound } from "./bound-buffers.js";
export { ifKnownV8, isKnownV8 } from "./system/known-v8.js";
export { type TlsFile, TlsFileError, type TlsFileFault, systemCaCertificates } from "./tls-files.js";
export { certificatesIn, whyClientCertificateFails } from "./tls/certificate-problems.js";
export { commonNameOf, matchesHostname, subjectAltNames } from "./tls/names.js";
export { verificationErrorOf } from "./tls/openssl-verdict.js";
export { allowUnreadHandshake } from "./tls/unread-handshake.js";
export { findIncompatibilities } from "./tls/verify-peer.js";
export { VarintReader, varintLength, writeVarint } from "./varint.js";
export type { Context, Span } from "@opentelemetry/api";
export { parseByteSize } from "./byte-size.js";
