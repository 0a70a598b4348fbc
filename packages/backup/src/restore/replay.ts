// A base is a copy of the database, and a segment holds consecutive log entries. A range is a part of the archived
// history without a gap. A mark is a log index with its revision and time.
import { mkdir, open, rm, statfs } from "node:fs/promises";
import { join } from "node:path";
import { type Archive, readBase } from "../archive/objects.js";
import { type ArchiveError, corrupt } from "../archive-error.js";
import type { Metadata, Segment } from "../format/content.js";
import type { BaseName, Mark } from "../format/names.js";
import type { Plan } from "./choose-point.js";
import { LogReader, type LogSource } from "./log-reader.js";
import type { OpenReplica, Replica } from "./replica.js";

export type ReplayProgress = Readonly<
  { kind: "base"; name: string; bytes: number } | { kind: "log"; revision: number; index: number }
>;

export type ReplayPorts = Readonly<{
  openReplica: OpenReplica;
  onProgress?: ((progress: ReplayProgress) => void) | undefined;
  /** Called before the entries of a segment are applied. */
  onSegment?: ((segment: Segment) => void) | undefined;
  /** Called for a corrupt or missing object that another one replaces. */
  onSkipped?: ((error: ArchiveError) => void) | undefined;
}>;

/** Called for each object after it has been applied. */
export type Inspect = (replica: Replica, name: string, metadata: Metadata) => Promise<void>;

/** Downloads a base into its own directory, and applies the segments of its range to it. */
export class Replay {
  readonly replica: Replica;
  readonly path: string;
  /** The last point that was reached without an error. */
  reached: Mark;
  /** After an advance to a time: a later mark, if the changes up to it may have been made before that time. */
  untimed: Mark | undefined;
  readonly #directory: string;
  readonly #ports: ReplayPorts;
  readonly #log: LogReader;

  private constructor(archive: Archive, start: ReplayStart, replica: Replica, ports: ReplayPorts) {
    this.#directory = start.directory;
    this.#log = new LogReader(archive, start, ports.onSkipped);
    this.#ports = ports;
    this.replica = replica;
    this.path = join(start.directory, "db");
    this.reached = start.base.at;
  }

  /** Downloads a base. @throws ArchiveError; nothing is left in the directory then. */
  static async open(
    archive: Archive,
    start: ReplayStart,
    ports: ReplayPorts,
  ): Promise<{ replay: Replay; metadata: Metadata }> {
    const { directory, base } = start;
    const path = join(directory, "db");
    await mkdir(directory, { mode: 0o700 });
    try {
      const file = await open(path, "wx", 0o600);
      let bytes = 0;
      const metadata = await readBase(archive, base.name, async (chunk) => {
        archive.signal?.throwIfAborted();
        await file.writeFile(chunk);
        bytes += chunk.length;
        ports.onProgress?.({ kind: "base", name: base.name, bytes });
      }).finally(() => file.close());
      const { bavail, bsize } = await statfs(directory);
      const replica = ports.openReplica(path, { ...metadata, freeBytes: bavail * bsize });
      if (replica.index !== base.at.index || replica.revision !== base.at.revision) {
        await replica.close();
        throw corrupt(base.name, "it does not hold the state that its name states");
      }
      return { replay: new Replay(archive, start, replica, ports), metadata };
    } catch (error) {
      await rm(directory, { recursive: true, force: true });
      throw error;
    }
  }

  /** Applies entries up to a target in the range. @throws ArchiveError. */
  async advance({ target, place: timePosition }: Pick<Plan, "target" | "place">, inspect?: Inspect): Promise<void> {
    const { kind, value } = target;
    const { replica } = this;
    const hasReachedTarget = (): boolean => kind !== "timeMs" && replica[kind] >= value;
    while (!hasReachedTarget()) {
      const segment = await this.#log.segmentAfter(replica.index);
      if (segment === undefined) return;
      this.#ports.onSegment?.(segment);
      const ahead = segment.marks.filter(({ index }) => index > replica.index);
      // For a target that is a time, the first mark after that time. The replay stops at the mark before it.
      const next = ahead.find(
        ({ index, timeMs }) => kind === "timeMs" && index > (timePosition?.fromIndex ?? 0) && timeMs > value,
      );
      const marks = ahead.filter(({ index }) => next === undefined || index < next.index);
      if (next !== undefined) this.untimed = doubtfulMark(segment, next, value);
      const firstIndex = segment.entries[0]?.index ?? 0;
      // The entries that the cluster applied by the rules of an older etcd release.
      const departures = new Map(segment.metadata.departures);
      for (const mark of marks) {
        while (replica.index < mark.index && !hasReachedTarget()) {
          replica.apply(
            segment.entries[replica.index + 1 - firstIndex] as Segment["entries"][number],
            kind === "revision" ? value : undefined,
            departures.get(replica.index + 1),
          );
          if (replica.isFull) await replica.settle();
        }
        const isCutShort = replica.index < mark.index || (kind === "revision" && hasReachedTarget());
        if (!isCutShort && replica.revision !== mark.revision) {
          throw corrupt(
            segment.name,
            `entry ${mark.index} gives revision ${replica.revision}, but gave ${mark.revision} in the cluster`,
          );
        }
        this.reached = {
          index: replica.index,
          revision: replica.revision,
          timeMs: Math.max(mark.timeMs, this.reached.timeMs),
        };
        if (hasReachedTarget()) break;
      }
      this.#ports.onProgress?.({ kind: "log", revision: replica.revision, index: replica.index });
      await inspect?.(replica, segment.name, segment.metadata);
      if (replica.index < firstIndex + segment.entries.length - 1) return;
    }
  }

  /** Leaves a complete database at `path`. */
  async finish(): Promise<void> {
    await this.#log.close();
    await this.replica.settle();
    await this.replica.close();
  }

  /** Closes the database and deletes it. */
  async discard(): Promise<void> {
    await this.#log.close();
    await this.replica.close().catch(() => {}); // the file is not needed any more
    await rm(this.#directory, { recursive: true, force: true });
  }
}

/** The last mark from `next` on whose changes may have been made by `timeMs`, although its own time is later. */
function doubtfulMark({ marks, metadata }: Segment, next: Mark, timeMs: number): Mark | undefined {
  const lateMs = new Map(metadata.late);
  const late = marks.findLast(
    (mark) => mark.index >= next.index && mark.timeMs - (lateMs.get(mark.index) ?? 0) <= timeMs,
  );
  return late ?? (metadata.untimed?.includes(next.index) === true ? next : undefined);
}

type ReplayStart = LogSource & Readonly<{ base: BaseName; directory: string }>;
