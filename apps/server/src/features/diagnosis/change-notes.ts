import type { Revision } from "@quorate/common";
import { clientText } from "../../core/contract/client-text.js";
import { encodeBlock, type NoteBlock, type Run } from "./note-blocks.js";

/** What a member has noted of the change that made a revision. Empty texts are not known. */
export type ChangeNote = Readonly<{
  revision: Revision;
  /** Since the Unix epoch, to the second. */
  timeMs: number;
  user: string;
  address: string;
  program: string;
}>;

/** What changes keys without a client: the leases that have ended. */
export const endOfLease = clientText("", "end of a lease");

/** Proposals on their way whose clients are remembered. Serials count reads as well, so it is more than there are writes at once. */
const proposalsMax = 16_384;
/** Runs of changes by one author in one second. With more, the older half is forgotten. */
const runsMax = 131_072;
const authorsMax = 4_096;
const runMs = 1_000;
/** The wall clock has jumped when it gains or loses this much against the monotonic one. */
const jumpMinMs = 2_000;
const nobody = 0;
/** The revision of a store that has never been changed. */
export const emptyRevision = 1;

/**
 * Remembers when revisions were made, and by whom. It stands beside the state that all members share: what a member has not
 * seen it does not know, and no answer of etcd's API depends on it. It runs with every write, so changes of one author in one
 * second take the place of one.
 */
export class ChangeNotes {
  readonly #serials = new Float64Array(proposalsMax);
  readonly #clients = new Array<string>(proposalsMax).fill("");
  /**
   * Where each run begins, when, and whose it is. A time of 0 stands for revisions about which
   * nothing is known, and a run without revisions for a jump of the clock.
   */
  #revisions: number[] = [];
  #times: number[] = [];
  #authors: number[] = [];
  /** The revision behind the last one that was noted. */
  #next = 0;
  /** The first run that is not in the file yet. Those before it are over: a file tells the end of a run by the next one. */
  #unwritten = 0;
  /** By their numbers. The first one stands for those who are not known. */
  readonly #names: string[] = ["\n\n"];
  /** Numbers of authors, by client and user. Putting both into one text would cost more than all the rest. */
  readonly #numbers = new Map<string, Map<string, number>>();
  /** The wall clock minus the monotonic one, when they were last read. */
  #offsetMs = Number.NaN;
  #lastUser = "";
  #lastClient = "";
  #lastNumber = nobody;

  /** A client's request goes to the log. */
  proposed(serial: number, client: string): void {
    const at = serial % proposalsMax;
    this.#serials[at] = serial;
    this.#clients[at] = client;
  }

  /** The client that has made a proposal; an empty text when that is forgotten. */
  clientOf(serial: number): string {
    const at = serial % proposalsMax;
    return this.#serials[at] === serial ? (this.#clients[at] as string) : "";
  }

  /** The first revision that these notes cover; Infinity while there is none. */
  get first(): number {
    return this.#revisions[0] ?? Number.POSITIVE_INFINITY;
  }

  /** A revision was made, now. Revisions that are left out stay unknown. */
  changed(revision: number, nowMs: number, by: { readonly user: string; readonly client: string }): void {
    if (this.#next !== 0 && revision !== this.#next) this.#begin(this.#next, 0, nobody);
    const timeMs = Math.floor(nowMs); // clocks tell parts of a millisecond
    const author = this.#numberOf(by.user, by.client);
    const last = this.#times.length - 1;
    const startMs = this.#times[last] ?? 0;
    // A run ends with its second on the clock: that second is shown for all of its changes.
    const isSameTime = timeMs >= startMs && Math.floor(timeMs / runMs) === Math.floor(startMs / runMs);
    const goesOn = isSameTime && last >= this.#unwritten && revision === this.#next && this.#authors[last] === author;
    if (!goesOn) this.#begin(revision, timeMs, author);
    this.#next = revision + 1;
  }

  /** Takes both clocks at one moment, and marks the place when the wall clock has jumped. */
  clockRead(monotonicMs: number, wallMs: number): void {
    const offsetMs = wallMs - monotonicMs;
    if (this.#next !== 0 && Math.abs(offsetMs - this.#offsetMs) > jumpMinMs) this.#begin(this.#next, 0, nobody);
    this.#offsetMs = offsetMs;
  }

  find(revision: number): ChangeNote | undefined {
    if (revision >= this.#next) return undefined;
    let low = 0;
    let high = this.#revisions.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#revisions[middle] as number) <= revision) low = middle + 1;
      else high = middle;
    }
    const timeMs = this.#times[low - 1] ?? 0;
    if (timeMs === 0) return undefined;
    const [user = "", address = "", program = ""] = (this.#names[this.#authors[low - 1] as number] ?? "").split("\n");
    return { revision: revision as Revision, timeMs, user, address, program };
  }

  /**
   * The last revision that is known to have been made by a moment, to the second. Later ones that
   * this member has missed may have been made by then, too.
   * @param older the notes from before these.
   * @returns `emptyRevision` for a moment before the store's first change. Undefined when the moment
   *   is otherwise older than what is known, or when a jump of the clock has skipped or repeated it.
   */
  revisionAt(timeMs: number, older?: ChangeNotes): number | undefined {
    const runs = [...(older === undefined ? [] : older.#runsBefore(this.first)), ...this.#runsBefore(Infinity)];
    const found: number[] = [];
    // After a jump of the clock, the time of the first change no longer shows what came before it.
    const isFromStart = runs[0]?.first === emptyRevision + 1 && runs.every(({ first, end }) => first !== end);
    let reached = isFromStart ? emptyRevision : undefined;
    for (const { first, end, startMs } of runs) {
      if (first === end) reached = undefined;
      else if (startMs === 0) continue;
      else if (startMs <= timeMs) reached = end - 1;
      else if (reached !== undefined) {
        found.push(reached);
        reached = undefined;
      }
    }
    if (reached !== undefined) found.push(reached);
    return found.length === 1 ? found[0] : undefined;
  }

  *#runsBefore(limit: number): Generator<{ first: number; end: number; startMs: number }, void> {
    for (const [run, first] of this.#revisions.entries()) {
      if (first >= limit) return;
      const end = Math.min(limit, this.#revisions[run + 1] ?? this.#next);
      yield { first, end, startMs: this.#times[run] as number };
    }
  }

  /** What was noted since the last call, for a file; undefined when that is nothing. */
  takeUnwritten(): Uint8Array | undefined {
    if (this.#unwritten === this.#revisions.length) return undefined;
    const runs: Run[] = [];
    const names: Record<string, string> = {};
    for (let run = this.#unwritten; run < this.#revisions.length; run++) {
      const author = this.#authors[run] as number;
      runs.push([this.#revisions[run] as number, this.#times[run] as number, author]);
      names[author] ??= this.#names[author] as string;
    }
    this.#unwritten = this.#revisions.length;
    return encodeBlock({ next: this.#next, runs, names });
  }

  /** Adds what a file has, block by block, the oldest first. */
  restore({ next, runs, names }: NoteBlock): void {
    const [first] = runs;
    // Between two lives of a member there may be changes that it has not seen happen.
    if (first !== undefined && this.#next !== 0 && first[0] > this.#next) this.#begin(this.#next, 0, nobody);
    // Revisions that are made a second time belong to other data, put in the place of the former.
    if (first !== undefined && first[0] < this.#next) this.#forgetFrom(first[0]);
    for (const [revision, timeMs, author] of runs) {
      const [user = "", ...client] = (names[author] ?? "").split("\n");
      this.#begin(revision, timeMs, this.#numberOf(user, client.join("\n")));
    }
    this.#next = next;
  }

  #begin(revision: number, timeMs: number, author: number): void {
    if (this.#revisions.length >= runsMax) this.#forgetHalf();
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
    const from = runsMax / 2;
    this.#revisions = this.#revisions.slice(from);
    this.#times = this.#times.slice(from);
    this.#authors = this.#authors.slice(from);
    this.#unwritten = Math.max(0, this.#unwritten - from);
  }

  #numberOf(user: string, client: string): number {
    if (client === this.#lastClient && user === this.#lastUser) return this.#lastNumber;
    const number = this.#numbers.get(client)?.get(user) ?? this.#add(user, client);
    this.#lastUser = user;
    this.#lastClient = client;
    this.#lastNumber = number;
    return number;
  }

  #add(user: string, client: string): number {
    if (this.#names.length >= authorsMax) this.#forgetOlderAuthors();
    const number = this.#names.push(`${user.replaceAll("\n", "\\n")}\n${client === "" ? "\n" : client}`) - 1;
    const users = this.#numbers.get(client) ?? new Map<string, number>();
    this.#numbers.set(client, users.set(user, number));
    return number;
  }

  /**
   * Keeps the authors of the latest changes, up to half of the table. Older changes keep only their time.
   * Each block in the file has its own list of names, so the new numbers do not affect it.
   */
  #forgetOlderAuthors(): void {
    const names = this.#names.slice();
    const renumbered = new Map([[nobody, nobody]]);
    this.#names.length = 1;
    for (let run = this.#authors.length - 1; run >= 0; run--) {
      const old = this.#authors[run] as number;
      if (!renumbered.has(old) && this.#names.length < authorsMax / 2)
        renumbered.set(old, this.#names.push(names[old] as string) - 1);
      this.#authors[run] = renumbered.get(old) ?? nobody;
    }
    for (const [client, users] of this.#numbers) {
      for (const [user, old] of users) {
        const number = renumbered.get(old);
        if (number === undefined) users.delete(user);
        else users.set(user, number);
      }
      if (users.size === 0) this.#numbers.delete(client);
    }
  }
}
