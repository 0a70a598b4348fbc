export type { Context, Span, SpanContext, Tracer } from "@opentelemetry/api";
export { explainAddonFailure } from "./addon-failure.js";
export { AssertionError, assert, assertNever } from "./assert.js";
export type { Brand, ClusterId, LeaseId, LogIndex, MemberId, Revision, Term } from "./brand.js";
export { compareBytes, equalBytes, prefixEnd } from "./bytes.js";
export type { Clock, Random, Timer } from "./clock.js";
export { CodedError, type CodedFault, describeFault, parseJsonText, systemCodeOf, withCode } from "./coded-error.js";
export { collectGarbage } from "./collect-garbage.js";
export type { Disk, DiskFile } from "./disk.js";
export { RealRandom } from "./real-random.js";
export { withDefaultPorts } from "./default-ports.js";
export { freeBytesOf, type SpaceFigures } from "./free-space.js";
export { isNoSpace } from "./no-space.js";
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
export { type GoFlagItem, type GoFlagSyntax, scanGoFlags } from "./go-flags.js";
export { type LogFields, type Logger, silentLogger } from "./logger.js";
export {
  type Counter,
  type Gauge,
  type Histogram,
  type Meter,
  type MetricDefinition,
  type MetricLabels,
  silentMeter,
} from "./meter.js";
export {
  type MessageUrgency,
  type OriginJudge,
  type PeerAddress,
  PeerError,
  type PeerFault,
  type PeerNetwork,
  type PeerReceiver,
  type PeerStatus,
  type SnapshotSink,
  type SnapshotSource,
} from "./peer-network.js";
export {
  canonicalAddress,
  type HostPort,
  joinHostPort,
  splitHostPort,
  tcpKeepAliveMs,
  unmappedAddress,
  withoutZone,
} from "./net/address.js";
export { dial, type DialOptions, type DialRoute } from "./net/dial.js";
export { lookUpAddresses, lookUpNames } from "./net/name-lookup.js";
export { type HttpProxy, proxyFor } from "./net/proxy-rules.js";
export { openTunnel } from "./net/proxy-tunnel.js";
export {
  announcedName,
  authorityOf,
  checkServerName,
  parseServerAddress,
  type ServerAddress,
  serverNameOf,
  type SocketPlace,
} from "./net/server-address.js";
export { lookUpService } from "./net/service-lookup.js";
export { RefusalLog } from "./refusal-log.js";
export { readSavedText, type SavedText } from "./saved-text.js";
export {
  readTlsFiles,
  type TlsFile,
  TlsFileError,
  type TlsFileFault,
  type TlsFiles,
  type TlsMaterial,
  trustedBySystem,
} from "./tls-files.js";
export { certificatesIn, whyClientCertificateFails } from "./tls/certificate-problems.js";
export { clientContext, type ClientTls, connectTls } from "./tls/connect-tls.js";
export { commonNameOf, matchesHostname, subjectAltNames } from "./tls/names.js";
export {
  type Authorities,
  authoritiesOf,
  findIncompatibilities,
  loadPeerVerifier,
  type PeerIdentity,
  type PeerVerifier,
} from "./tls/verify-peer.js";
export { presentedCertificates } from "./tls/presented-certificates.js";
export { Pacing, restAfter } from "./pacing.js";
export { productVersion } from "./product-version.js";
export { RealClock } from "./real-clock.js";
export { IdMap } from "./id-map.js";
export { ByteSlab } from "./byte-slab.js";
export { RpcConventions } from "./rpc-conventions.js";
export { preciseTracer } from "./precise-tracer.js";
export type { SamplingTracer } from "./sampling-tracer.js";
export { grpcCodes } from "./grpc-codes.js";
export { varintLength, writeVarint } from "./varint.js";
export { free, giveAway } from "./spent-memory.js";
export { awaitSteps, runSteps, type Steps, type Wait, type WaitingSteps } from "./steps.js";
export { conversionGrowthMax, quotaForConverted } from "./converted-size.js";
export { type EtcdDifference, etcdDifference, etcdDifferences, fixedIn } from "./etcd-differences.js";
export {
  checkArray,
  checkBytes,
  checkInteger,
  checkNumber,
  checkOneOf,
  checkOptions,
  checkPath,
  checkType,
  invalidArgument,
  isBytes,
  toBytes,
} from "./arguments.js";
export { checkNodeVersion } from "./node-version.js";
