import { setTimeout as sleep } from "node:timers/promises";
import { createClient } from "@quorate/client";
import { MemberProcess, until } from "@quorate/tests-harness";
import { type KnownHash, type Listing, programPath, quorateutl, run } from "./tools.js";

/** A state of the cluster, with a time at which it held. */
export type Sample = KnownHash & Readonly<{ what: string; time?: string }>;

export const rootPassword = "fixture-password";
export const lastingLease = 0x1234n;

/** Runs a member that backs up a short history with every kind of request. @returns the states, ascending. */
export async function writeSampleArchive(url: string, flags: readonly string[] = []): Promise<Sample[]> {
  await using member = await MemberProcess.launch({
    flags: [`--backup-url=${url}`, "--backup-max-lag=500ms", "--bcrypt-cost=4", ...flags],
  });
  await using client = createClient({ endpoints: [member.clientUrl] });
  const { text, leases, auth, maintenance } = client;
  const samples: Sample[] = [];
  const hashAt = async (revision: bigint): Promise<KnownHash> => {
    const { hash, compactRevision, header } = await maintenance.hashKv(revision);
    return { hash, hashRevision: Number(revision || header.revision), compactRevision: Number(compactRevision) };
  };
  const step = async (what: string, write: () => Promise<unknown>): Promise<void> => {
    await write();
    const known = await hashAt(0n);
    await sleep(20); // times in an archive are whole milliseconds
    samples.push({ what, ...known, time: new Date().toISOString() });
    await sleep(20);
  };
  const hasBases = (count: number) => async () =>
    ((await quorateutl<Listing>(["backup", "list", url])).timelines[0]?.ranges[0]?.bases.length ?? 0) >= count;

  await until("the first base", hasBases(1));
  await step("a put", () => text.put("greeting", "hello"));
  await step("an overwrite", () => text.put("greeting", "top secret"));
  await leases.grant(3600, { id: lastingLease });
  await step("a key with a lease", () => text.put("leased", "x", { lease: lastingLease }));
  await auth.addRole("reader");
  await auth.grantPermission("reader", "read", "greeting");
  await auth.addUser("alice", "alice-password");
  await auth.grantRole("alice", "reader");
  await step("a transaction after a user", () =>
    client.transact((view) => ["a", "b"].map((key) => view.put(text, key, "both"))),
  );
  await step("a delete", () => text.delete("a"));
  await maintenance.compact(4n, { isPhysical: true });
  await step("a put after a compaction", () => text.put("b", "compacted"));
  await run(programPath("quoratectl"), [`--endpoints=${member.clientUrl}`, "--command-timeout=60s", "backup", "now"]);
  await until("the second base", hasBases(2));

  // Leases that end together are revoked by one entry, each at a revision of its own.
  const brief = await Promise.all([1, 2, 3].map(() => leases.grant(3)));
  await step("keys with brief leases", () =>
    Promise.all(brief.map(({ id }, n) => text.put(`brief/${n}`, "x", { lease: id }))),
  );
  await until("leases to expire", async () => (await leases.list()).length === 1);
  const before = samples.at(-1)?.hashRevision ?? 0;
  for (const n of [1, 2, 3]) samples.push({ what: `lease expiry ${n} of 3`, ...(await hashAt(BigInt(before + n))) });
  await step("the last put", () => text.put("last", "x"));
  await auth.addUser("root", rootPassword);
  await auth.grantRole("root", "root");
  await auth.enable();
  await member.stop("SIGTERM", 60_000);
  return samples;
}
