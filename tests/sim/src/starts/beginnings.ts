// How a cluster came to be. A discovered one differs from "together" only in where its settings come from.
import type { MemberId } from "@quorate/common";
import { changeBuckets } from "@quorate/mvcc/internal";
import { MemberAddRequest, MemberAddResponse } from "@quorate/proto";
import { SimFailure } from "../sim-failure.js";
import { clusterId } from "../sim-member.js";
import { databaseOf } from "./disk-faults.js";
import { stateDirectory } from "./host-disk.js";
import { type Host, Hosts, type HostsOptions } from "./hosts.js";

/** These begin with one member, whose settings name only itself for ever. */
export const grownBeginnings = ["grown", "joined", "forced", "migrated", "restored-and-grown"] as const;
export type Beginning = "together" | "restored" | (typeof grownBeginnings)[number];
export type ClusterOptions = Omit<HostsOptions, "isRestored"> & Readonly<{ beginning?: Beginning }>;

export async function beginCluster({ beginning = "together", ...options }: ClusterOptions): Promise<Hosts> {
  const isRestored = beginning.startsWith("restored");
  if (beginning === "together" || beginning === "restored") return Hosts.found({ ...options, isRestored });
  const hosts = await Hosts.found({ ...options, isRestored, members: 1 });
  const first = hosts.all[0] as Host;
  while (hosts.all.length < (options.members ?? 3)) {
    const host = Object.assign(hosts.add(), { options: first.options });
    if (beginning === "grown") await addByOperator(hosts, host);
    await serve(hosts, [host]);
  }
  if (beginning === "forced") await force(hosts);
  if (beginning === "migrated") await markMigrated(hosts);
  for (const host of hosts.all) host.hasJoinFlag = true;
  return hosts;
}

async function serve(hosts: Hosts, starting: readonly Host[]): Promise<void> {
  for (const host of starting) hosts.start(host);
  await hosts.until("the new members serve", () => starting.every((host) => hosts.serving(host) !== undefined));
  await hosts.advance(6000);
}

async function addByOperator(hosts: Hosts, host: Host): Promise<void> {
  const request = MemberAddRequest.encode({ peerURLs: [host.peerUrl] });
  const end = await hosts.world.cluster.finished(
    hosts.call(hosts.all[0] as Host, "/etcdserverpb.Cluster/MemberAdd", request),
  );
  if (!("message" in end)) throw new SimFailure("a healthy member serves", JSON.stringify(end));
  const identity = { member: MemberAddResponse.decode(end.message).member?.ID as MemberId, cluster: clusterId };
  host.hasJoinFlag = false;
  host.options = { ...host.options, identity, initialMembers: [], isJoining: true, knownMembers: hosts.members() };
}

async function force(hosts: Hosts): Promise<void> {
  const [first, ...others] = hosts.all as [Host, ...Host[]];
  const { options } = first;
  for (const { machine } of hosts.all) hosts.world.crash(machine, "process");
  for (const { machine } of others) hosts.world.cluster.wipe(machine);
  first.options = { ...options, forcesNewCluster: true };
  await serve(hosts, [first]);
  hosts.world.crash(first.machine, "process");
  first.options = options;
  for (const host of hosts.all) await serve(hosts, [host]);
}

/** etcd does not run here. The members get what a finished migration leaves: its record, and no generation. */
async function markMigrated(hosts: Hosts): Promise<void> {
  for (const { machine } of hosts.all) {
    const { cluster } = hosts.world;
    await cluster.finished(cluster.stop(machine));
    changeBuckets(databaseOf(cluster.machine(machine)), [
      { bucket: "migration", key: "finished", value: Buffer.from("true") },
    ]);
    const { disk } = cluster.machine(machine);
    const record = `${stateDirectory}/db.migration`;
    if (disk.exists("/wal/owner.generation")) disk.remove("/wal/owner.generation");
    disk.open(record, "create").close();
    disk.setContents(record, new TextEncoder().encode('{"etcdReleases":[],"isFinished":true}'));
    for (const directory of ["/wal", stateDirectory]) disk.syncDirectory(directory);
  }
  await serve(hosts, hosts.all);
}
