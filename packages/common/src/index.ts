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
export { type HttpProxy, proxyFor } from "./net/proxy-rules.js";
export { parseServerAddress, type ServerAddress, type SocketPlace } from "./net/server-address.js";
export { readSavedText, type SavedText } from "./saved-text.js";
export { readTlsFiles, type TlsFiles, type TlsMaterial } from "./tls-files.js";
export { clientContext, type ClientTls, connectTls } from "./tls/connect-tls.js";
export { type Authorities, authoritiesOf, loadPeerVerifier, type PeerVerifier } from "./tls/verify-peer.js";
export { presentedCertificates } from "./tls/presented-certificates.js";
export { RealClock } from "./real-clock.js";
export { IdMap } from "./id-map.js";
export { preciseTracer } from "./precise-tracer.js";
export type { SamplingTracer } from "./sampling-tracer.js";
export { free, giveAway } from "./single-use-buffers.js";
export { awaitSteps, runSteps, type Steps, type Wait, type WaitingSteps } from "./steps.js";
export { checkBytes, checkInteger, checkType } from "./arguments.js";
export { checkNodeVersion } from "./node-version.js";
