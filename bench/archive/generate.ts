// Writes the archive that a member would have after some hours, and that member's data directory.
import { randomBytes } from "node:crypto";
import { cpSync, createReadStream, existsSync, mkdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { ArchiveWriter, type Mark, type ObjectStore, openObjectStore, parseKey } from "@quorate/backup";
import { createClient } from "@quorate/client";
import { type ClusterId, type LogIndex, type MemberId, RealClock, silentLogger, type Term } from "@quorate/common";
import { memberPaths, writeLog } from "@quorate/datadir/internal";
import type { Entry } from "@quorate/raft";
import { openScratchDatabase } from "@quorate/state-machine/replay";
import { MemberProcess } from "@quorate/tests-harness";
import { ExpectedStore } from "./expected-store.ts";
import { Workload, writesPerSecond } from "./workload.ts";

/** Only the last `busyHours` have the full load. Each segment before them has one write. */
export type Shape = Readonly<{ hours: number; busyHours: number; spacingSeconds: number }>;

/** The paths are those of the archive's objects, its key and the member's data. */
export type Generated = Shape &
  Readonly<{ objects: string; keyFile: string; dataDir: string; bases: number; segments: number; bytes: number }>;

const term = 2 as Term;
const settings = { minLeaseTtlSeconds: 2 };

/** Makes the database of a new member. */
async function found(database: string) {
  await using member = await MemberProcess.launch();
  await using client = createClient({ endpoints: [member.clientUrl] });
  await client.text.put("/registry/health", "ok");
  const { header } = await client.text.read("/registry/health");
  await member.stop("SIGTERM");
  cpSync(memberPaths(join(member.directory, "data")).database, database);
  return { member: header.memberId as MemberId, cluster: header.clusterId as ClusterId };
}

/** A directory store that does not sync, and confirms a segment from memory. Both would take much of the time. */
function unsyncedStore(root: string): ObjectStore {
  const store = openObjectStore(`file://${root}`);
  let last: Readonly<{ name: string; body: Uint8Array }> | undefined;
  return {
    async put(name, body) {
      if (dirname(name) !== dirname(last?.name ?? "")) mkdirSync(dirname(join(root, name)), { recursive: true });
      if (!(body instanceof Uint8Array)) return writeFile(join(root, name), body);
      writeFileSync(join(root, name), body);
      last = { name, body };
    },
    async *get(name) {
      yield* name === last?.name ? [last.body] : store.get(name);
    },
    has: (name) => store.has(name),
    sizeOf: async (name) => statSync(join(root, name)).size,
    list: (prefix, signal, after) => store.list(prefix, signal, after),
    delete: (name) => store.delete(name),
  };
}

/** @returns the archive in `directory`, which is generated unless an earlier run has left it there. */
export async function generate(directory: string, shape: Shape): Promise<Generated> {
  const home = join(directory, `${shape.hours}h-${shape.busyHours}h-${shape.spacingSeconds}s`);
  const paths = { objects: join(home, "objects"), keyFile: join(home, "key"), dataDir: join(home, "data") };
  const summary = join(home, "summary.json");
  if (!existsSync(summary)) {
    if (existsSync(home)) throw new Error(`${home} is from a run that has not finished; delete it`);
    writeFileSync(summary, JSON.stringify(await write(paths, shape)));
  }
  return { ...shape, ...paths, ...JSON.parse(readFileSync(summary, "utf8")) };
}

async function write(
  paths: Pick<Generated, "objects" | "keyFile" | "dataDir">,
  { hours, busyHours, spacingSeconds }: Shape,
) {
  const { database, log } = memberPaths(paths.dataDir);
  const identity = await found(database);
  writeFileSync(paths.keyFile, randomBytes(32).toString("hex"));
  const key = parseKey(readFileSync(paths.keyFile));
  const clock = new RealClock();
  const options = {
    ...settings,
    store: unsyncedStore(paths.objects),
    key,
    cluster: identity.cluster,
    entryAt: () => undefined,
  };
  const writer = await ArchiveWriter.open(options, { clock });
  const expected = new ExpectedStore(database);
  const workload = new Workload(expected);
  const count = Math.round((hours * 3600) / spacingSeconds);
  const bases = Math.max(2, Math.round(hours / 6));
  const totals = { bases, segments: count + 1, bytes: 0 };
  let at: Mark = {
    index: expected.initialIndex,
    revision: expected.revision,
    timeMs: clock.wallMs() - hours * 3_600_000,
  };

  const appendSegment = async (length: number): Promise<Entry[]> => {
    const marks: Mark[] = [];
    const entries = Array.from({ length }, (): Entry => {
      const data = workload.next();
      at = { index: at.index + 1, revision: expected.revision, timeMs: at.timeMs + (1000 * spacingSeconds) / length };
      marks.push(at);
      return { index: at.index as LogIndex, term, kind: "normal", data };
    });
    totals.bytes += (await writer.append({ entries, marks })).bytes;
    return entries;
  };
  const buildDatabase = (): void => expected.build(database, { index: at.index as LogIndex, term });

  for (let n = 0; n < count; n++) {
    const isBusy = (count - n) * spacingSeconds <= busyHours * 3600 + 1;
    await appendSegment(isBusy ? Math.round(spacingSeconds * writesPerSecond) : 1);
    if (n % Math.ceil(count / bases) !== 0) continue;
    buildDatabase();
    const replica = openScratchDatabase(database, settings);
    const hash = await replica.hashKv(replica.revision);
    await replica.close();
    totals.bytes += (await writer.writeBase({ ...at, hash, chunks: createReadStream(database) })).bytes;
    console.error(`generated ${((n / count) * hours).toFixed(1)} of ${hours} hours`);
  }
  buildDatabase();
  // The member recognizes its timeline by the last entry, so that one is in its WAL.
  const confState = { voters: [identity.member], learners: [], votersOutgoing: [], learnersNext: [], autoLeave: false };
  const snapshotRecord = { index: at.index as LogIndex, term, confState };
  const entries = await appendSegment(1);
  const hardState = { term, vote: undefined, commit: at.index as LogIndex };
  await writeLog(log, { ...identity, snapshotRecord, entries, hardState }, { clock, logger: silentLogger });
  return totals;
}
