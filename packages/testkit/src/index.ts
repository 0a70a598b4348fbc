export { type ClockUnderTest, clockConformance, randomConformance } from "./clock-conformance.js";
export { type DiskUnderTest, diskConformance } from "./disk-conformance.js";
export { type PeerNetworksUnderTest, peerNetworkConformance } from "./peer-network-conformance.js";
export { checkHistory } from "./linearizability/check-history.js";
// A `History` records the clients' operations, and a `HistoryFault` is a violation that `checkHistory` found in it.
export type { History, HistoryFault } from "./linearizability/history.js";
export { runReadmeExample } from "./run-readme-example.js";
export { runScripts, type ScriptRunner } from "./run-scripts.js";
export { SimulatedClock } from "./simulated-clock.js";
// A `MemberWorld` holds the simulated ports, such as the clock, disk and network, of one member's process.
export {
  type MemberWorld,
  SimulatedCluster,
  type SimulatedClusterOptions,
  type SimulatedProcess,
} from "./simulated-cluster.js";
export { type DiskOperation, SimulatedDisk, type SimulatedDiskOptions } from "./simulated-disk.js";
export type { ClockFaults } from "./simulated-incarnation.js";
export type { LinkFault } from "./simulated-link.js";
export { SimulatedMachine } from "./simulated-machine.js";
// An `ArrivalGate` delivers an event to a member, or queues it while the member is paused.
export { type ArrivalGate, type NetworkFaults, SimulatedNetwork } from "./simulated-network.js";
export { SimulatedRandom } from "./simulated-random.js";
