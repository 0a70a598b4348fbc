import type { Rafthttp } from "./rafthttp.js";

/** Loads etcd's peer protocol, which only a member that migrates from etcd needs. */
export async function loadRafthttp(): Promise<typeof Rafthttp> {
  return (await import("./rafthttp.js")).Rafthttp;
}
