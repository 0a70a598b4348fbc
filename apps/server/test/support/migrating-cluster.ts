import { join } from "node:path";
import type { MemberId } from "@quorate/common";
import { anonymousCaller } from "@quorate/core/contract";
import { writeMigration } from "@quorate/datadir";
import { importMigration } from "@quorate/features/migration";
import { InternalRaftRequest, PutRequest, RequestHeader, Writer } from "@quorate/proto";
import type { Entry } from "@quorate/raft";
import { vi } from "vitest";
import type { MemberOptions } from "../../src/lifecycle/start/open-member.js";
import type { ClusterHarness, ClusterHarnessOptions } from "./cluster-harness.js";
import { messageOf, type PlainMessage } from "./plain.js";

export const [first, second, third] = [1n, 2n, 3n] as [MemberId, MemberId, MemberId];

/** A cluster whose members have all, or all but the third, been swapped for migrating ones. */
export type MigratingCluster = Readonly<{
  harness: ClusterHarness;
  /** What the first member has seen committed since the swap. */
  committed: Entry[];
  /** The members that have stopped themselves, with their errors. */
  stopped: Map<MemberId, string>;
  /** Puts an entry into the log through the third member, which does not screen it. */
  proposeAsEtcd(entry: Uint8Array): Promise<void>;
}>;

/**
 * Starts a cluster of an etcd release's version, and swaps its members. With `keepsEtcd` the third
 * member stands in for that etcd: it is not migrating, and the others take it for etcd.
 */
export async function migratingCluster(
  mustStart: (given: ClusterHarnessOptions) => Promise<ClusterHarness>,
  release: string,
  { keepsEtcd = false, options = {} }: { keepsEtcd?: boolean; options?: Partial<MemberOptions> } = {},
): Promise<MigratingCluster> {
  await importMigration(); // simulated time does not wait for a module
  const swapped = new Set<MemberId>();
  const committed: Entry[] = [];
  const stopped = new Map<MemberId, string>();
  const harness = await mustStart({
    options: (id) => (swapped.has(id) ? { ...options, name: `quorate${id}` } : { version: release }),
    observe: (id) => (id === first ? { committed: (entries) => committed.push(...entries) } : {}),
    onFatal: (id, error) => stopped.set(id, error.message) && error.name === "MigrationStop",
  });
  const { cluster } = harness;
  await cluster.until(() => harness.member(first).state.membership.clusterVersion === release.replace(/\d+$/, "0"));
  await harness.level();
  for (const id of keepsEtcd ? [first, second] : harness.founders) {
    await cluster.finished(cluster.stop(id));
    writeMigration(join(cluster.machine(id).directory, "db"), { etcdReleases: [release] });
    swapped.add(id);
  }
  committed.length = 0;
  await harness.start(...swapped);
  if (keepsEtcd) {
    for (const id of swapped)
      harness.member(id).state.compatibility.recordPeer(third, { kind: "etcd", version: release });
  }
  const proposeAsEtcd = async (entry: Uint8Array): Promise<void> => {
    cluster.enter(third, ({ member }) => {
      if (!keepsEtcd) vi.spyOn(member.core.migration, "admit").mockImplementationOnce((message) => message);
      member.core.send({
        kind: "propose",
        serial: member.api.ids.next(),
        caller: anonymousCaller,
        entry,
        trace: undefined,
      });
    });
    await cluster.advance(200);
  };
  return { harness, committed, stopped, proposeAsEtcd };
}

/** Who has made a request. `through` is the member that proposes it. */
export type Signer = Readonly<{ username: string; authRevision: number; through?: MemberId }>;

/** An entry with its header first, which the member that proposes it does not check for a caller. */
export function entryOf(request: PlainMessage, signer?: Signer): Uint8Array {
  const writer = new Writer();
  writer.tag(100, 2);
  const { username = "", authRevision = 0, through = 1n << 12n } = signer ?? {};
  writer.bytes(RequestHeader.encode({ ID: through << 48n, username, authRevision: BigInt(authRevision) }));
  InternalRaftRequest.write(messageOf(request) as object, writer);
  return writer.finish();
}

/** An entry that puts a key, with these bytes after the fields of the put. */
export function putWith(key: string, extraHex: string, signer?: Signer): Uint8Array {
  const writer = new Writer();
  writer.raw(entryOf({}, signer));
  writer.tag(4, 2);
  writer.bytes(Buffer.concat([PutRequest.encode({ key: Buffer.from(key) }), Buffer.from(extraHex, "hex")]));
  return writer.finish();
}
