import { join } from "node:path";
import type { RestoreRange, Timeline } from "../archive/catalog.js";
import { type Archive, readHead, readSegment } from "../archive/objects.js";
import { ArchiveError, corrupt } from "../archive-error.js";
import type { RecordedHash } from "../format/content.js";
import type { Mark } from "../format/names.js";
import { References } from "./missing-objects.js";
import { type Inspect, Replay, type ReplayPorts } from "./replay.js";
import type { Replica } from "./replica.js";
import type { Problem } from "./restore-point.js";

export type Verified = Readonly<{
  problems: readonly Problem[];
  /** The newest point that was restored, with its HashKV. */
  latest: (Mark & Readonly<{ hash: number | undefined }>) | undefined;
  objects: number;
  /** Comparisons of the replayed state with the cluster's hashes and with later bases. */
  hashesCompared: number;
}>;

/**
 * Restores every base of a timeline and replays every entry, inside `directory`. It goes on after
 * a bad object wherever a later base allows.
 */
export async function verifyTimeline(
  archive: Archive,
  { timeline, directory }: Readonly<{ timeline: Timeline; directory: string }>,
  ports: ReplayPorts,
): Promise<Verified> {
  return new Verification(archive, timeline, directory, ports).run();
}

class Verification {
  readonly #archive: Archive;
  readonly #timeline: Timeline;
  readonly #directory: string;
  readonly #ports: ReplayPorts;
  readonly #references: References;
  readonly #problems = new Map<string, Problem>();
  readonly #read = new Set<string>();
  /** Hashes of revisions that the replay has not reached yet. */
  #pending: (RecordedHash & { object: string })[] = [];
  #replay: Replay | undefined;
  #latest: Verified["latest"];
  #hashesCompared = 0;

  constructor(archive: Archive, timeline: Timeline, directory: string, ports: ReplayPorts) {
    this.#archive = archive;
    this.#timeline = timeline;
    this.#directory = directory;
    this.#ports = ports;
    this.#references = new References(archive, timeline);
  }

  async run(): Promise<Verified> {
    const { ranges, unreachable, floor } = this.#timeline;
    try {
      for (const range of ranges) {
        await this.#verifyRange(range);
        // Every further object would fail for the same reason.
        if (this.#latest === undefined && [...this.#problems.values()].some(isAboutKey)) return this.#result();
      }
    } finally {
      await this.#replay?.discard();
    }
    for (const segment of [...ranges.flatMap(({ segments }) => segments), ...unreachable]) {
      if (this.#read.has(segment.name)) continue;
      this.#archive.signal?.throwIfAborted();
      this.#read.add(segment.name);
      const before = ranges.findLast(({ to }) => to.index < segment.firstIndex)?.to;
      await this.#attempt(
        async () => this.#references.check((await readSegment(this.#archive, segment)).metadata),
        before,
      );
    }
    if (floor !== undefined) await this.#attempt(() => readHead(this.#archive, floor.name));
    return this.#result();
  }

  #result(): Verified {
    return {
      problems: [...this.#problems.values()],
      latest: this.#latest,
      objects: this.#read.size,
      hashesCompared: this.#hashesCompared,
    };
  }

  async #verifyRange(range: RestoreRange): Promise<void> {
    for (const [n, base] of range.bases.entries()) {
      await this.#advance(base.at.index);
      this.#read.add(base.name);
      await this.#attempt(async () => {
        const start = { base, range, directory: join(this.#directory, `base-${n}`) };
        const { replay, metadata } = await Replay.open(this.#archive, start, this.#ports);
        const replayed = this.#replay;
        this.#replay = replay;
        try {
          if (replayed !== undefined) await this.#compare(replayed.replica, replay.replica, base.name);
        } finally {
          await replayed?.discard();
        }
        await this.#inspect(replay.replica, base.name, metadata);
      });
    }
    await this.#advance(range.to.index);
    await this.#finish();
  }

  async #advance(index: number): Promise<void> {
    const replay = this.#replay;
    if (replay === undefined) return;
    if (!(await this.#attempt(() => replay.advance({ target: { kind: "index", value: index } }, this.#inspect))))
      await this.#finish();
  }

  async #finish(): Promise<void> {
    const replay = this.#replay;
    if (replay === undefined) return;
    this.#latest = { ...replay.reached, hash: (await replay.replica.hashKv(replay.reached.revision))?.hash };
    this.#replay = undefined;
    await replay.discard();
  }

  readonly #inspect: Inspect = async (replica, object, metadata) => {
    if (!this.#read.has(object) || object.includes("/base/"))
      this.#pending.push(...metadata.hashes.map((hash) => ({ ...hash, object })));
    this.#read.add(object);
    await this.#attempt(() => this.#references.check(metadata), this.#latest);
    const due = this.#pending.filter(({ revision }) => revision <= replica.revision);
    this.#pending = this.#pending.filter((one) => !due.includes(one));
    for (const recorded of due) {
      const found = await replica.hashKv(recorded.revision);
      // A hash is relative to the compaction of its moment.
      if (found === undefined || found.compactRevision !== recorded.compactRevision) continue;
      this.#hashesCompared++;
      if (found.hash === recorded.hash) continue;
      const reason = `HashKV at revision ${recorded.revision} is ${found.hash} after a restore, but was ${recorded.hash} in the cluster`;
      this.#report(corrupt(recorded.object, reason), this.#latest);
    }
  };

  async #compare(replayed: Replica, copied: Replica, object: string): Promise<void> {
    const digestOf = async (replica: Replica): Promise<string> => {
      await replica.settle();
      return JSON.stringify([replica.revision, await replica.hashKv(replica.revision), replica.tablesDigest()]);
    };
    this.#hashesCompared++;
    if ((await digestOf(replayed)) === (await digestOf(copied))) return;
    this.#report(corrupt(object, "its hash differs from that of the previous base with the log applied"), this.#latest);
  }

  /** @returns false after a problem with the archive, which is recorded. */
  async #attempt(work: () => Promise<unknown>, lastGood?: Mark): Promise<boolean> {
    try {
      await work();
      return true;
    } catch (error) {
      if (!(error instanceof ArchiveError)) throw error;
      this.#report(error, lastGood ?? this.#replay?.reached ?? this.#latest);
      return false;
    }
  }

  #report(error: ArchiveError, lastGood: Mark | undefined): void {
    if (!this.#problems.has(error.message))
      this.#problems.set(error.message, { error, timeline: this.#timeline.id, lastGood });
  }
}

const isAboutKey = ({ error }: Problem): boolean =>
  ["archive/wrong-key", "archive/key-needed", "archive/not-encrypted"].includes(error.fault.code);
