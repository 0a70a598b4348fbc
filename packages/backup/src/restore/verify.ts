// A timeline is the history of one cluster in a backup archive. A base is a copy of the database, and a segment holds
// consecutive log entries. The floor is the index below which retention has given up the log.
import { join } from "node:path";
import { allRanges, isBelowFloor, type RestoreRange, readOutlines, type Timeline } from "../archive/catalog.js";
import { findFork, indexBeforeFork } from "../archive/forks.js";
import { checkKey } from "../archive/manage-timelines.js";
import { type Archive, isCorruptOrMissing, isKeyError } from "../archive/objects.js";
import { ArchiveError, corrupt } from "../archive-error.js";
import type { RecordedHash } from "../format/content.js";
import { type BaseName, type Mark, parseName } from "../format/names.js";
import { forkError } from "./branches.js";
import { findMissingObjects } from "./missing-objects.js";
import type { Problem } from "./problem.js";
import { type Inspect, Replay, type ReplayPorts } from "./replay.js";
import type { Replica } from "./replica.js";

export type Verified = Readonly<{
  /** Each keeps a retained point from being restored, or makes its restore wrong. */
  problems: readonly Problem[];
  /** Corrupt or missing objects that do no harm, because other objects cover the same history. */
  spare: readonly ArchiveError[];
  /** The newest point that was restored, with its HashKV. */
  latest: (Mark & Readonly<{ hash: number | undefined }>) | undefined;
  /** The number of bases and segments that were read. */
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
  readonly #problems = new Map<string, Problem>();
  /** The errors of objects that others can replace, by message. */
  readonly #redundantErrors = new Map<string, ArchiveError>();
  /** The indexes of the bases that could be opened, ascending. */
  readonly #goodBases: number[] = [];
  #objects = 0;
  #lastSegment: string | undefined;
  /** Hashes of revisions that the replay has not reached yet. */
  #pending: (RecordedHash & { object: string })[] = [];
  #replay: Replay | undefined;
  #latest: Verified["latest"];
  #hashesCompared = 0;

  constructor(archive: Archive, timeline: Timeline, directory: string, ports: ReplayPorts) {
    this.#archive = archive;
    this.#timeline = timeline;
    this.#directory = directory;
    this.#ports = { ...ports, onSkipped: (error) => void this.#redundantErrors.set(error.message, error) };
  }

  async run(): Promise<Verified> {
    const { id, log } = this.#timeline;
    let lastIndex = Number.POSITIVE_INFINITY;
    await this.#attempt(async () => {
      const fork = await findFork(this.#archive, log.overlaps);
      if (fork === undefined) return;
      lastIndex = indexBeforeFork(fork);
      throw forkError(id, fork);
    });
    try {
      for (const range of allRanges(this.#timeline)) {
        await this.#verifyRange(range, Math.min(range.to.index, lastIndex));
        // Every further object would fail for the same reason.
        if (this.#latest === undefined && (await this.#hasOtherKey())) return this.#result();
      }
    } finally {
      await this.#replay?.discard();
    }
    for (const { error, lastGood } of await findMissingObjects(this.#archive, this.#timeline, -1))
      this.#report(error, lastGood);
    return this.#result();
  }

  async #hasOtherKey(): Promise<boolean> {
    if (![...this.#problems.values()].some(({ error }) => isKeyError(error))) return false;
    return checkKey(this.#archive, [this.#timeline]).then(() => false, isKeyError);
  }

  /** Retention runs beside a verification, so the floor is read again to tell an expired object from a lost one. */
  async #result(): Promise<Verified> {
    const outlines = this.#problems.size + this.#redundantErrors.size > 0 ? await readOutlines(this.#archive) : [];
    const floor = outlines.find(({ timeline }) => timeline === this.#timeline.id)?.floor?.index ?? 0;
    const isRetained = ({ fault }: ArchiveError): boolean => {
      if (fault.code === "archive/missing-entry") return fault.index > floor;
      if (fault.code === "archive/missing-base") return fault.index >= floor;
      const object = fault.code === "archive/missing" ? parseName(fault.object) : undefined;
      return object === undefined || object.kind === "floor" || !isBelowFloor(object, floor);
    };
    const lossEndIndex = ({ error: { fault } }: Problem): number | undefined => {
      const object = "object" in fault ? parseName(fault.object) : undefined;
      if (object === undefined || object.kind === "floor")
        return "index" in fault ? this.#goodBases.find((good) => good >= fault.index) : undefined;
      const index = object.at.index + (object.kind === "base" ? 1 : 0);
      // A daily base is a single point, so its loss does not extend to the next base.
      return isBelowFloor(object, floor) ? index : this.#goodBases.find((good) => good >= index);
    };
    return {
      problems: [...this.#problems.values()]
        .filter(({ error }) => isRetained(error))
        .map((problem) => ({ ...problem, lossEndIndex: lossEndIndex(problem) })),
      spare: [...this.#redundantErrors.values()].filter(isRetained),
      latest: this.#latest,
      objects: this.#objects,
      hashesCompared: this.#hashesCompared,
    };
  }

  async #verifyRange(range: RestoreRange, lastIndex: number): Promise<void> {
    for (const [n, base] of range.bases.entries()) {
      if (base.at.index > lastIndex) break;
      await this.#advance(base.at.index);
      const hasReplacement = this.#replay !== undefined || range.bases[n + 1]?.at.index === base.at.index;
      await this.#attempt(() =>
        this.#openBase(range, base, join(this.#directory, `base-${n}`)).catch((error: unknown) => {
          if (!hasReplacement || !isCorruptOrMissing(error)) throw error;
          this.#redundantErrors.set(error.message, error);
        }),
      );
    }
    await this.#advance(lastIndex);
    await this.#finish();
  }

  /** Compares a base with the state that the log has led to, and goes on from it. */
  async #openBase(range: RestoreRange, base: BaseName, directory: string): Promise<void> {
    const start = { base, range, timeline: this.#timeline, directory };
    const { replay, metadata } = await Replay.open(this.#archive, start, this.#ports);
    const replayed = this.#replay;
    this.#replay = replay;
    this.#goodBases.push(base.at.index);
    try {
      if (replayed !== undefined) await this.#compare(replayed.replica, replay.replica, base.name);
    } finally {
      await replayed?.discard();
    }
    await this.#inspect(replay.replica, base.name, metadata);
  }

  async #advance(index: number): Promise<void> {
    const replay = this.#replay;
    if (replay === undefined) return;
    if (!(await this.#attempt(() => replay.advance({ target: { kind: "index", value: index } }, this.#inspect))))
      await this.#finish();
  }

  /** Records the point that the current replay has reached, and deletes its database. */
  async #finish(): Promise<void> {
    const replay = this.#replay;
    if (replay === undefined) return;
    this.#latest = { ...replay.reached, hash: (await replay.replica.hashKv(replay.reached.revision))?.hash };
    this.#replay = undefined;
    await replay.discard();
  }

  readonly #inspect: Inspect = async (replica, object, metadata) => {
    // The segment in which a base lies is applied in two parts.
    if (object !== this.#lastSegment) {
      this.#pending.push(...metadata.hashes.map((hash) => ({ ...hash, object })));
      this.#objects++;
    }
    if (parseName(object)?.kind === "log") this.#lastSegment = object;
    const due = this.#pending.filter(({ revision }) => revision <= replica.revision);
    this.#pending = this.#pending.filter((one) => !due.includes(one));
    for (const recorded of due) {
      const found = await replica.hashKv(recorded.revision);
      // HashKV depends on the compact revision, so hashes can be compared only if that is the same.
      if (found === undefined || found.compactRevision !== recorded.compactRevision) continue;
      this.#hashesCompared++;
      if (found.hash === recorded.hash) continue;
      const reason = `HashKV at revision ${recorded.revision} is ${found.hash} after a restore, but was ${recorded.hash} in the cluster`;
      this.#report(corrupt(recorded.object, reason), this.#latest);
    }
  };

  /** Reports a problem if the replayed state differs from the base at the same index, `copied`. */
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
  async #attempt(work: () => Promise<unknown>): Promise<boolean> {
    try {
      await work();
      return true;
    } catch (error) {
      if (!(error instanceof ArchiveError)) throw error;
      this.#report(error, this.#replay?.reached ?? this.#latest);
      return false;
    }
  }

  #report(error: ArchiveError, lastGood: Mark | undefined): void {
    if (!this.#problems.has(error.message))
      this.#problems.set(error.message, { error, timeline: this.#timeline.id, lastGood });
  }
}
