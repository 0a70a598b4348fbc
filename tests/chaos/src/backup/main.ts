// Kills uploaders and the S3 target under load, destroys the cluster, and checks what can be restored.
import assert from "node:assert/strict";
import { createHash, randomBytes } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { type Client, createClient, prefix } from "@quorate/client";
import { DataGenerator } from "@quorate/tests-data";
import { check, isInstalled, MemberProcess, prepareS3Target, skip, until } from "@quorate/tests-harness";
import { ChaosCluster } from "../chaos-cluster.js";
import { hashOfDirectory, type KnownHash, type Listing, quorateutl, type Restored } from "./tools.js";

const lagMaxMs = 5000;
const seed = process.env.SEED ?? "1";
let drawn = 0;
const below = (bound: number): number =>
  createHash("sha256").update(`${seed}/${drawn++}`).digest().readUInt32BE() % bound;
const began = performance.now();
const say = (text: string): void =>
  console.log(`${((performance.now() - began) / 1000).toFixed(1).padStart(5)} s  ${text}`);

type Write = Readonly<{ key: string; revision: number; acknowledgedMs: number }>;

/** Writes unique keys, overwrites, deletes and lets leases expire, and records HashKV, until `stop`. */
function startLoad(client: Client) {
  const data = new DataGenerator(seed);
  const writes: Write[] = [];
  const hashes: KnownHash[] = [];
  const stopping = new AbortController();
  const options = { timeoutMs: 2000, signal: stopping.signal };
  const repeat = async (pauseMs: number, work: (n: number) => Promise<unknown>): Promise<void> => {
    // Requests fail while members are being killed.
    for (let n = 0; !stopping.signal.aborted; n++)
      await work(n)
        .catch(() => {})
        .then(() => sleep(pauseMs));
  };
  const loops = [
    ...[1, 2, 3, 4].map((writer) =>
      repeat(10, async (n) => {
        const key = `unique/${writer}/${n}`;
        const { header } = await client.text.put(key, data.text({ bytesMax: 4096 }), options);
        writes.push({ key, revision: Number(header.revision), acknowledgedMs: Date.now() });
      }),
    ),
    repeat(20, (n) =>
      n % 7 === 0 ? client.text.delete(`hot/${n % 5}`, options) : client.text.put(`hot/${n % 5}`, `${n}`, options),
    ),
    repeat(100, async (n) =>
      client.text.put(`leased/${n}`, data.text({ bytesMax: 20_000 }), {
        ...options,
        lease: (await client.leases.grant(2, options)).id,
      }),
    ),
    repeat(300, async () => {
      const { hash, compactRevision, header } = await client.maintenance.hashKv(0n, options);
      hashes.push({ hash, hashRevision: Number(header.revision), compactRevision: Number(compactRevision) });
    }),
  ];
  const stop = async (): Promise<void> => {
    stopping.abort();
    await Promise.all(loops);
  };
  return { writes, hashes, stop, [Symbol.asyncDispose]: stop };
}

async function runChaos(directory: string): Promise<void> {
  await using target = await prepareS3Target();
  Object.assign(process.env, target.environment);
  const keyFile = join(directory, "key");
  writeFileSync(keyFile, randomBytes(32));
  const archive = [target.url, `--s3-endpoint=${target.endpoint}`, `--key-file=${keyFile}`];
  const list = async () => (await quorateutl<Listing>(["backup", "list", ...archive])).timelines;
  const flags = [
    `--backup-url=${target.url}`,
    `--backup-s3-endpoint=${target.endpoint}`,
    `--backup-key-file=${keyFile}`,
    "--backup-base-interval=8s",
  ];
  const starting = target.start();
  await using cluster = await ChaosCluster.start({ size: 3, flags });
  await starting;
  say("the cluster and the target are up");
  await until("the first base", async () => (await list())[0]?.ranges[0]);
  await using client = createClient({ endpoints: cluster.members.map(({ process }) => process.clientUrl) });
  await using load = startLoad(client);
  const afterWrites = async (): Promise<number> => {
    const count = load.writes.length + 100 + below(300);
    return (await until("writes", async () => load.writes[count])).revision;
  };
  const killUploader = async (): Promise<void> => {
    await afterWrites();
    const { leader } = await cluster.waitForLeader();
    say(`killing the uploader, ${leader.name}`);
    await cluster.kill(leader);
    await cluster.waitForLeader();
    await cluster.heal();
  };

  await client.maintenance.compact(BigInt(await afterWrites()));
  const compactedBy = await afterWrites();
  await killUploader();
  const { leader } = await cluster.waitForLeader();
  say(`pausing the uploader, ${leader.name}, so that it overlaps with the next`);
  cluster.pause(leader);
  await cluster.waitForLeader();
  await afterWrites();
  await cluster.heal();
  say("killing the target");
  await target.kill();
  await afterWrites();
  const restarting = target.start();
  await killUploader();
  await restarting;
  const written = await afterWrites();
  await until(
    "the archive to catch up",
    async () => ((await list()).at(-1)?.ranges.at(-1)?.to.revision ?? 0) >= written,
  );
  await killUploader();
  await sleep(below(2000)); // the end falls anywhere between two uploads
  assert.deepEqual(cluster.unexpectedExits, []);
  const destroyedMs = Date.now();
  await Promise.all(cluster.members.map((member) => cluster.kill(member)));
  await load.stop();
  await cluster[Symbol.asyncDispose]();
  say(`destroyed the cluster after ${load.writes.length} acknowledged puts`);

  assert.deepEqual(
    (await list()).map(({ ranges }) => ranges.length),
    [1],
    "one timeline without a gap",
  );
  await using member = await MemberProcess.prepare();
  const peers = [`--initial-cluster=default=${member.peerUrl}`, `--initial-advertise-peer-urls=${member.peerUrl}`];
  const [latest] = await Promise.all([
    quorateutl<Restored>(["backup", "restore", ...archive, `--data-dir=${member.directory}/data`, ...peers]),
    quorateutl(["backup", "verify", ...archive]),
  ]);
  member.start();
  await using reader = createClient({ endpoints: [member.clientUrl] });
  await until("the restored member", () => reader.maintenance.isServing());
  const restored = new Map<string, number>();
  for await (const { key, modRevision } of reader.text.entries(prefix("unique/")))
    restored.set(key, Number(modRevision));
  const lost = load.writes.filter(({ key, revision }) => restored.get(key) !== revision);
  const lostMs = Math.max(0, ...lost.map(({ acknowledgedMs }) => destroyedMs - acknowledgedMs));
  say(`restored revision ${latest.revision}; ${lost.length} puts of the last ${lostMs} ms are missing`);
  assert.ok(
    lost.every(({ revision }) => revision > latest.revision),
    "every write up to the restored revision is there",
  );
  assert.ok(lostMs <= lagMaxMs, "only writes of the last five seconds are missing");

  // A hash taken right after the compaction is not that of the moment at which its revision was written.
  const known = load.hashes.filter(
    ({ hashRevision, compactRevision }) =>
      hashRevision <= latest.revision && (compactRevision < 0 || hashRevision > compactedBy),
  );
  const picks = [
    known.findLast(({ compactRevision }) => compactRevision < 0) ?? known[0],
    ...Array.from({ length: 5 }, () => known[below(known.length)]),
  ] as KnownHash[];
  for (const [n, expected] of picks.entries()) {
    const dataDir = join(directory, `restored-${n}`);
    await quorateutl([
      "backup",
      "restore",
      ...archive,
      `--data-dir=${dataDir}`,
      `--to-revision=${expected.hashRevision}`,
      "--bump-revision=0",
    ]);
    assert.deepEqual(await hashOfDirectory(dataDir), expected);
  }
  say(`HashKV matches at revisions ${picks.map(({ hashRevision }) => hashRevision).join(", ")}`);
}

if (isInstalled("weed")) {
  const directory = mkdtempSync(join(tmpdir(), "quorate-backup-chaos-"));
  say(`seed ${seed}`);
  await check("backups restore after faults", () => runChaos(directory));
  rmSync(directory, { recursive: true, force: true });
} else skip("SeaweedFS (weed)");
