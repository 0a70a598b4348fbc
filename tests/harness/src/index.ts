export { Cluster, type ClusterOptions } from "./cluster.js";
export { findFreePort } from "./free-port.js";
export type { Explanation } from "./incidents.js";
export {
  checkoutLauncher,
  killMembers,
  type MemberExit,
  type MemberOptions,
  MemberProcess,
  memberBinary,
} from "./member-process.js";
export { type ProgramExit, type ProgramOptions, ProgramProcess } from "./program-process.js";
export { eventually, type PollOptions, until } from "./until.js";
