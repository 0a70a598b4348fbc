export type { SpanContext, Tracer } from "@opentelemetry/api";
export { assert, AssertionError } from "./assert.js";
export type { Brand, ClusterId, LeaseId, LogIndex, MemberId, Revision, Term } from "./brand.js";
export { compareBytes } from "./bytes.js";
export type { Clock, Random, Timer } from "./clock.js";
export { CodedError, type CodedFault } from "./coded-error.js";
export { collectGarbage } from "./collect-garbage.js";
export type { Disk, DiskFile } from "./disk.js";
export { RealRandom } from "./real-random.js";
export { withDefaultPorts } from "./default-ports.js";
export { type LogFields, type Logger, silentLogger } from "./logger.js";
export { type Counter, type Gauge, type Histogram, type Meter, type MetricDefinition, silentMeter } from "./meter.js";
export {
  type MessageUrgency,
  type PeerAddress,
  PeerError,
  type PeerFault,
  type PeerNetwork,
  type PeerReceiver,
  type PeerStatus,
  type SnapshotSource,
} from "./peer-network.js";
export { dial, type DialOptions } from "./net/dial.js";
// `proxyFor` chooses the HTTP proxy through which to reach a server.
export { type HttpProxy, proxyFor } from "./net/proxy-rules.js";
// A `SocketPlace` is where a socket connects: a host and port, or the path of a Unix socket.
export { parseServerAddress, type ServerAddress, type SocketPlace } from "./net/server-address.js";
// `SavedText` is the result of decoding a file in any of the Unicode encodings in which editors save text.
export { readSavedText, type SavedText } from "./saved-text.js";
export { readTlsFiles, type TlsFiles, type TlsMaterial } from "./tls-files.js";
export { clientContext, type ClientTls, connectTls } from "./tls/connect-tls.js";
// `Authorities` are the trusted certificate authorities.
export { type Authorities, authoritiesOf, loadPeerVerifier, type PeerVerifier } from "./tls/verify-peer.js";
export { presentedCertificates } from "./tls/presented-certificates.js";
export { RealClock } from "./real-clock.js";
export { IdMap } from "./id-map.js";
export { preciseTracer } from "./precise-tracer.js";
export type { SamplingTracer } from "./sampling-tracer.js";
// `giveAway` marks a large buffer as used by one response only, so that `free` can release it once that is sent.
export { free, giveAway } from "./single-use-buffers.js";
// `Steps` is long work written as a generator, which yields wherever it can be paused.
export { awaitSteps, runSteps, type Steps, type Wait, type WaitingSteps } from "./steps.js";
export { checkBytes, checkInteger, checkType } from "./arguments.js";
export { checkNodeVersion } from "./node-version.js";
