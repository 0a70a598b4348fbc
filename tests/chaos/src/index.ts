export { ChaosCluster, type ChaosMember, type ClusterOptions } from "./chaos-cluster.js";
export { type ChaosOptions, type ChaosReport, runChaos } from "./chaos-loop.js";
export { type Corruption, faults } from "./faults.js";
export type { ExportedSpan } from "./otlp-reader.js";
export { Reader } from "./reader.js";
export { replaceMember } from "./replace-member.js";
export { SpanCollector } from "./span-collector.js";
export { oldestPeerCommit, releasedBinary, releasedBinaryOrSkip } from "./upgrade/build-release.js";
