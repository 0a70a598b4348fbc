import type { Revision } from "@quorate/common";
import { encodeClientLabel } from "@quorate/core/contract";
import { encodeBlock, type MetadataBlock, type Run } from "./revision-metadata-blocks.js";

/** When a revision was created, and by whom. An empty string means unknown. */
export type RevisionMetadata = Readonly<{
  revision: Revision;
  /** Since the Unix epoch. The revision was created between the two times, which lie in one second. */
  timeMs: number;
  latestMs: number;
  user: string;
  address: string;
  program: string;
}>;

/** The revisions of which one was the newest at some time, as far as one member has seen them. */
export type RevisionBounds = Readonly<{ min: number | undefined; max: number }>;

/** The last millisecond of the second of `timeMs`. No revision of a run that began at `timeMs` is later. */
export const endOfRunMs = (timeMs: number): number => (Math.floor(timeMs / runMs) + 1) * runMs - 1;

/** The pseudo-client that is recorded as the author of deletions caused by the end of a lease. */
export const leaseExpiryClient = encodeClientLabel("", "end of a lease");

/**
 * The size of the ring that maps request serials to clients. Reads use up serials too, so it exceeds the number of
 * concurrent writes.
 */
const proposalsMax = 16_384;
/** The most runs that a member holds in memory all the time. Beyond this, the older half is dropped. */
const recentRunsMax = 131_072;
const authorsMax = 4_096;
const runMs = 1_000;
/**
 * A pause this long ends a run, because the time that somebody notes before a deployment lies in such a pause. Each
 * further one in that second must be `pauseGrowth` times as long as the last, so that steady writers add few runs.
 */
const pauseMinMs = 20;
const pauseGrowth = 4;
/** The wall clock has jumped when it gains or loses this much against the monotonic one. */
const jumpMinMs = 2_000;
const unknownAuthor = 0;
/** The revision of a store that has never been changed. */
export const emptyRevision = 1;

/**
 * Records when each revision was created, and by whom. This is local to a member and not replicated state: it has gaps
 * where the member did not apply changes as they happened, and no response of etcd's API depends on it.
 *
 * It is updated on every write, so it is run-length encoded. A run is a sequence of consecutive revisions that one
 * author (a user and a client) created within one second, and has the time of the first. The last revision of such a
 * sequence gets a run of its own, so that the times of both ends are exact.
 */
export class RevisionMetadataTable {
  readonly #runsMax: number;
  readonly #serials = new Float64Array(proposalsMax);
  readonly #clients = new Array<string>(proposalsMax).fill("");
  /**
   * The first revision, time and author ID of each run, as parallel arrays. A time of 0 marks revisions without
   * metadata, and a run without revisions marks a jump of the wall clock.
   */
  #revisions: number[] = [];
  #times: number[] = [];
  #authors: number[] = [];
  /** The revision after the last recorded one. */
  #nextRevision = 0;
  /** The first run that is not in the file yet. Earlier runs are closed, since the file cannot extend a run. */
  #firstUnwrittenRun = 0;
  /** Whether the last run is only the end of the sequence in the run before it. */
  #isLastRunEnd = false;
  /** The shortest pause that ends a run in the current second. */
  #pauseMs = pauseMinMs;
  /** "user\naddress\nprogram" for each author ID. The first stands for an unknown author. */
  readonly #authorNames: string[] = ["\n\n"];
  /**
   * Author IDs by client and user. The maps are nested, since concatenating a key would be the main cost of a write.
   */
  readonly #authorIds = new Map<string, Map<string, number>>();
  /** The wall clock minus the monotonic one, when they were last read. */
  #offsetMs = Number.NaN;
  #lastUser = "";
  #lastClient = "";
  #lastAuthorId = unknownAuthor;

  constructor({ runsMax = recentRunsMax }: { readonly runsMax?: number } = {}) {
    this.#runsMax = runsMax;
  }

  /** Remembers the client of a proposal until its entry is applied. */
  proposed(serial: number, client: string): void {
    const at = serial % proposalsMax;
    this.#serials[at] = serial;
    this.#clients[at] = client;
  }

  /** The client that made a proposal, or an empty string if its slot has been reused. */
  clientOf(serial: number): string {
    const at = serial % proposalsMax;
    return this.#serials[at] === serial ? (this.#clients[at] as string) : "";
  }

  /** The first revision that this table covers, or Infinity while it is empty. */
  get first(): number {
    return this.#revisions[0] ?? Number.POSITIVE_INFINITY;
  }

  /** Records a revision that has just been created. Revisions that were skipped are marked as unknown. */
  changed(revision: number, nowMs: number, by: { readonly user: string; readonly client: string }): void {
    if (this.#nextRevision !== 0 && revision !== this.#nextRevision)
      this.#beginRun(this.#nextRevision, 0, unknownAuthor);
    const timeMs = Math.floor(nowMs); // The clock has sub-millisecond precision.
    const author = this.#authorIdOf(by.user, by.client);
    const last = this.#times.length - 1;
    const startMs = this.#times[last] ?? 0;
    // A run ends at a full second of the wall clock, since that second is reported for all of its revisions.
    const isSameTime = timeMs >= startMs && Math.floor(timeMs / runMs) === Math.floor(startMs / runMs);
    const hasPaused = timeMs - startMs >= this.#pauseMs;
    if (!isSameTime) this.#pauseMs = pauseMinMs;
    else if (hasPaused) this.#pauseMs = pauseGrowth * (timeMs - startMs);
    const continuesRun =
      isSameTime &&
      !hasPaused &&
      last >= this.#firstUnwrittenRun &&
      revision === this.#nextRevision &&
      this.#authors[last] === author;
    if (continuesRun && this.#isLastRunEnd) {
      this.#revisions[last] = revision;
      this.#times[last] = timeMs;
    } else {
      this.#beginRun(revision, timeMs, author);
      this.#isLastRunEnd = continuesRun;
    }
    this.#nextRevision = revision + 1;
  }

  /** Takes simultaneous readings of both clocks, and inserts a marker run if the wall clock has jumped. */
  checkClockJump(monotonicMs: number, wallMs: number): void {
    const offsetMs = wallMs - monotonicMs;
    if (this.#nextRevision !== 0 && Math.abs(offsetMs - this.#offsetMs) > jumpMinMs)
      this.#beginRun(this.#nextRevision, 0, unknownAuthor);
    this.#offsetMs = offsetMs;
  }

  find(revision: number): RevisionMetadata | undefined {
    if (revision >= this.#nextRevision) return undefined;
    let low = 0;
    let high = this.#revisions.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#revisions[middle] as number) <= revision) low = middle + 1;
      else high = middle;
    }
    const timeMs = this.#times[low - 1] ?? 0;
    if (timeMs === 0) return undefined;
    const [user = "", address = "", program = ""] = (this.#authorNames[this.#authors[low - 1] as number] ?? "").split(
      "\n",
    );
    const nextMs = this.#times[low] ?? 0;
    const endMs = Math.min(endOfRunMs(timeMs), nextMs >= timeMs ? nextMs : Number.POSITIVE_INFINITY);
    const latestMs = revision === this.#revisions[low - 1] ? timeMs : endMs;
    return { revision: revision as Revision, timeMs, latestMs, user, address, program };
  }

  /**
   * Finds the last revision that was surely created before `timeMs`, and the last that may have been created by then.
   * Later revisions that this member missed may also have been created by then.
   * @param older the metadata that precedes this table.
   * @returns `emptyRevision` for a time before the store's first change. Undefined if the time otherwise precedes all
   * metadata, or if a jump of the clock skipped or repeated it.
   */
  revisionsAt(timeMs: number, older?: RevisionMetadataTable): RevisionBounds | undefined {
    const found: RevisionBounds[] = [];
    const isFromStart = Math.min(this.first, older?.first ?? this.first) === emptyRevision + 1;
    // The bounds so far. A clock that has jumped can yield several, in `found`.
    let min = isFromStart ? emptyRevision : undefined;
    let max = min;
    let hasJumped = false;
    const visit = (first: number, end: number, startMs: number): void => {
      if (first === end) hasJumped = true;
      else if (startMs === 0) return;
      else if (startMs <= timeMs) {
        if (startMs < timeMs) min = endOfRunMs(startMs) < timeMs ? end - 1 : first;
        max = end - 1;
        return;
      } else if (max !== undefined) found.push({ min, max });
      min = max = undefined;
    };
    if (older !== undefined) older.#visitRunsBefore(this.first, visit);
    this.#visitRunsBefore(Number.POSITIVE_INFINITY, visit);
    if (max !== undefined) found.push({ min, max });
    // After a jump of the clock, the time of the first change no longer shows what came before it.
    const valid = found.filter((bounds) => !hasJumped || bounds.max !== emptyRevision);
    return valid.length === 1 ? valid[0] : undefined;
  }

  #visitRunsBefore(limit: number, visit: (first: number, end: number, startMs: number) => void): void {
    for (let run = 0; (this.#revisions[run] ?? limit) < limit; run++) {
      const end = Math.min(limit, this.#revisions[run + 1] ?? this.#nextRevision);
      visit(this.#revisions[run] as number, end, this.#times[run] as number);
    }
  }

  /** Encodes the runs added since the last call as a block for the file. Undefined if there are none. */
  takeUnwritten(): Uint8Array | undefined {
    if (this.#firstUnwrittenRun === this.#revisions.length) return undefined;
    const runs: Run[] = [];
    const names: Record<string, string> = {};
    for (let run = this.#firstUnwrittenRun; run < this.#revisions.length; run++) {
      const author = this.#authors[run] as number;
      runs.push([this.#revisions[run] as number, this.#times[run] as number, author]);
      names[author] ??= this.#authorNames[author] as string;
    }
    this.#firstUnwrittenRun = this.#revisions.length;
    return encodeBlock({ nextRevision: this.#nextRevision, runs, names });
  }

  /** Adds a block from the file. Blocks must be restored oldest first. */
  restore({ nextRevision, runs, names }: MetadataBlock): void {
    const [first] = runs;
    // Revisions that were created while the member was down have no metadata.
    if (first !== undefined && this.#nextRevision !== 0 && first[0] > this.#nextRevision)
      this.#beginRun(this.#nextRevision, 0, unknownAuthor);
    // Revisions that repeat mean that the member's data was replaced, so their earlier metadata is obsolete.
    if (first !== undefined && first[0] < this.#nextRevision) this.#forgetFrom(first[0]);
    for (const [revision, timeMs, author] of runs) {
      const [user = "", ...client] = (names[author] ?? "").split("\n");
      this.#beginRun(revision, timeMs, this.#authorIdOf(user, client.join("\n")));
    }
    this.#nextRevision = nextRevision;
  }

  #beginRun(revision: number, timeMs: number, author: number): void {
    if (this.#revisions.length >= this.#runsMax) this.#forgetHalf();
    this.#isLastRunEnd = false;
    this.#revisions.push(revision);
    this.#times.push(timeMs);
    this.#authors.push(author);
  }

  #forgetFrom(revision: number): void {
    const count = this.#revisions.findLastIndex((first) => first < revision) + 1;
    this.#revisions.length = count;
    this.#times.length = count;
    this.#authors.length = count;
  }

  #forgetHalf(): void {
    const from = this.#runsMax / 2;
    this.#revisions = this.#revisions.slice(from);
    this.#times = this.#times.slice(from);
    this.#authors = this.#authors.slice(from);
    this.#firstUnwrittenRun = Math.max(0, this.#firstUnwrittenRun - from);
  }

  #authorIdOf(user: string, client: string): number {
    if (client === this.#lastClient && user === this.#lastUser) return this.#lastAuthorId;
    const authorId = this.#authorIds.get(client)?.get(user) ?? this.#addAuthor(user, client);
    this.#lastUser = user;
    this.#lastClient = client;
    this.#lastAuthorId = authorId;
    return authorId;
  }

  #addAuthor(user: string, client: string): number {
    if (this.#authorNames.length >= authorsMax) this.#forgetOlderAuthors();
    const authorId = this.#authorNames.push(`${user.replaceAll("\n", "\\n")}\n${client === "" ? "\n" : client}`) - 1;
    this.#authorIds.getOrInsertComputed(client, () => new Map()).set(user, authorId);
    return authorId;
  }

  /**
   * Keeps the authors of the latest changes, up to half of the table. Older changes keep only their time.
   * Each block in the file has its own list of names, so the new numbers do not affect it.
   */
  #forgetOlderAuthors(): void {
    const names = this.#authorNames.slice();
    const renumbered = new Map([[unknownAuthor, unknownAuthor]]);
    this.#authorNames.length = 1;
    for (let run = this.#authors.length - 1; run >= 0; run--) {
      const old = this.#authors[run] as number;
      if (!renumbered.has(old) && this.#authorNames.length < authorsMax / 2)
        renumbered.set(old, this.#authorNames.push(names[old] as string) - 1);
      this.#authors[run] = renumbered.get(old) ?? unknownAuthor;
    }
    for (const [client, users] of this.#authorIds) {
      for (const [user, old] of users) {
        const authorId = renumbered.get(old);
        if (authorId === undefined) users.delete(user);
        else users.set(user, authorId);
      }
      if (users.size === 0) this.#authorIds.delete(client);
    }
  }
}
