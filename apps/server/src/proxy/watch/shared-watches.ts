import type { ClientError } from "@quorate/client";
import { WatchCreateRequest, WatchProgressRequest, type WatchResponse } from "@quorate/proto";
import type { Clock, Timer } from "@quorate/common";
import type { Histories } from "./histories.js";
import {
  type DecodeAnswer,
  type KeptStream,
  type OpenWatchStream,
  readAnswer,
  say,
  type TrustsProgress,
} from "./kept-stream.js";
import type { Reader, SharedWatcher, WatchClient } from "./reader.js";
import { isCallerRefused, lostMember } from "./refusal.js";
import { isLive, type SharingCount, Source } from "./source.js";

/** So long clients that may move wait for a member that can serve them. The others wait without a limit, as on etcd. */
const patienceMs = 10_000;
/** So long a question about progress may stay without an answer. */
const progressMs = 1_000;
/** How often every position is brought up to date. One that is far behind may be compacted when it is needed. */
const positionMs = { moving: 2_000, staying: 30_000 };

/** The watch id of answers that belong to no watcher. */
const noWatcher = -1n;

/** A watcher at the member that waits for its `created` answer. Members answer creations in the order of the requests. */
type Creation = { readonly source: Source; readonly id: bigint; readonly reader: Reader | undefined };

/** What the watches of one kind of caller need. */
export type SharedWatchesPorts = Readonly<{
  clock: Clock;
  open: OpenWatchStream;
  decode: DecodeAnswer;
  trusts: TrustsProgress;
  histories: Histories;
  shared: SharingCount;
  /** Its clients want to be served by members with a leader only, and to hear when there is none. */
  needsLeader: boolean;
}>;

/**
 * The watchers of all clients that say the same of themselves, on one stream to a member.
 *
 * Each watcher of a client is created at the member, which judges the request and says from which revision on it counts. When there is
 * one for the same keys already, one of the two ends at once: the one that begins later hears nothing that the other does not.
 * So members see one watcher for all who want the same, and every client gets the answers that it would get from a member.
 */
export class SharedWatches {
  readonly #ports: SharedWatchesPorts;
  readonly #stream: KeptStream;
  readonly #clients = new Set<WatchClient>();
  readonly #sources = new Map<bigint, Source>();
  readonly #byName = new Map<string, bigint>();
  #creations: Creation[] = [];
  #lastId = 0n;
  #brokenSinceMs: number | undefined;
  /** Who asks for progress, and those who came after the question was sent. */
  #asking = new Set<WatchClient>();
  #askingNext = new Set<WatchClient>();
  #isAsked = false;
  #progressTimer: Timer | undefined;
  #positionTimer: Timer | undefined;

  constructor(ports: SharedWatchesPorts) {
    this.#ports = ports;
    this.#stream = ports.open({
      onOpen: () => this.#begin(),
      onMessage: (message) => this.#receive(message),
      onBroken: (error, isFinal) => this.#broken(error, isFinal),
    });
  }

  /** Watchers of clients for which members need none. */
  get spared(): number {
    return [...this.#sources.values()].reduce((sum, { readers }) => sum + readers.size - 1, 0);
  }

  /** Whether nobody is left. */
  get isEmpty(): boolean {
    return this.#clients.size === 0;
  }

  /** The other members may have compacted, so the streams to a faulty member leave it only if every client allows that. */
  get mayMove(): boolean {
    return [...this.#clients].every(({ mayMove }) => mayMove);
  }

  /** A client has opened a watch stream. */
  join(client: WatchClient): void {
    this.#clients.add(client);
    if (this.#ports.needsLeader) this.#stream.start();
  }

  /** Has a member create a watcher. Its client hears of the outcome. */
  create(reader: Reader): void {
    // What begins in the past is read from the history later. A negative revision is the member's to refuse.
    const source = new Source(reader.spec, reader.next < 0n ? reader.next : 0n, this.#ports.shared);
    const creation = { source, id: this.#newId(), reader };
    this.#creations.push(creation);
    if (this.#stream.isOpen) this.#request(creation);
    else this.#stream.start();
  }

  /** A client has ended a watcher, or is gone. */
  leave(reader: Reader): void {
    this.#ports.histories.leave(reader);
    const { home } = reader;
    reader.home = undefined;
    home?.readers.delete(reader);
    if (home?.readers.size === 0) this.#end(home);
  }

  /** A client wants to know up to where it has been told everything. It hears nothing if that is not so for one of its watchers. */
  askProgress(client: WatchClient): void {
    this.#askingNext.add(client);
    if (!this.#isAsked) this.#askNext();
  }

  /** The client is gone. */
  forget(client: WatchClient): void {
    this.#clients.delete(client);
    this.#asking.delete(client);
    this.#askingNext.delete(client);
    // The answers to creations that are on their way are still counted.
    if (!this.#stream.isOpen) this.#creations = this.#creations.filter(isWanted);
    if (this.isEmpty) this.#close();
    else this.#closeIfIdle();
  }

  /** Whether the member has nothing to do for anybody. */
  get #isIdle(): boolean {
    return this.#sources.size === 0 && this.#creations.length === 0;
  }

  get #positionMs(): number {
    return this.mayMove ? positionMs.moving : positionMs.staying;
  }

  #closeIfIdle(): void {
    if (this.#isIdle && !this.#ports.needsLeader) this.#close();
  }

  #close(): void {
    this.#stream.stop();
    this.#progressTimer?.cancel();
    this.#positionTimer?.cancel();
    this.#positionTimer = undefined;
    this.#isAsked = false;
  }

  #newId(): bigint {
    this.#lastId += 1n;
    return this.#lastId;
  }

  #request({ source, id }: Creation): void {
    say(this.#stream, { kind: "createRequest", value: WatchCreateRequest.create(source.request(id)) });
  }

  /** A new stream knows nothing: it is told of every watcher, in the order in which answers are expected. */
  #begin(): void {
    const waiting = this.#creations.filter((creation) => creation.reader !== undefined && isWanted(creation));
    const known = [...this.#sources].map(([id, source]) => ({ source, id, reader: undefined }));
    this.#creations = [...known, ...waiting];
    for (const creation of this.#creations) this.#request(creation);
    if (this.#isIdle) this.#stream.proved(); // there is nothing that the member could answer
    if (this.#isAsked) this.#sendProgress();
    this.#positionTimer ??= this.#ports.clock.after(this.#positionMs, () => this.#updatePositions());
  }

  #receive(message: Uint8Array): void {
    this.#stream.proved();
    this.#brokenSinceMs = undefined;
    const answer = readAnswer(this.#ports.decode, message);
    if (answer === undefined) return;
    if (answer.created) return this.#created(answer);
    const source = this.#sources.get(answer.watchId);
    if (answer.canceled) return source === undefined ? undefined : this.#lost(source, answer);
    if (answer.events.length > 0) return source === undefined ? undefined : this.#deliver(source, answer);
    if (answer.watchId === noWatcher) this.#progressed(answer);
    else source?.notify(answer);
  }

  #created(answer: WatchResponse): void {
    const creation = this.#creations.shift();
    if (creation === undefined) return;
    const { source, id, reader } = creation;
    if (answer.canceled) {
      if (reader === undefined) this.#lost(source, answer);
      else reader.client.created(reader, answer);
    } else if (reader !== undefined) {
      const revision = answer.header?.revision ?? 0n;
      source.next = revision + 1n;
      source.coversFrom = source.next;
      if (reader.next === 0n) reader.next = source.next;
      if (reader.client.created(reader, answer)) this.#settle(reader, this.#adopt(source, id));
      else this.#cancel(id);
    }
    this.#closeIfIdle();
  }

  /** Keeps one watcher of those for the same keys. @returns the one that is kept. */
  #adopt(fresh: Source, id: bigint): Source {
    const { name } = fresh.spec;
    const knownId = this.#byName.get(name);
    const known = knownId === undefined ? undefined : this.#sources.get(knownId);
    if (known !== undefined && known.coversFrom <= fresh.coversFrom) {
      this.#cancel(id);
      return known;
    }
    this.#sources.set(id, fresh);
    this.#byName.set(name, id);
    if (known === undefined || knownId === undefined) return fresh;
    // An event has overtaken the answer. The new watcher tells of it again, and only those hear it who have not.
    for (const reader of known.readers) {
      reader.home = fresh;
      fresh.readers.add(reader);
    }
    known.readers.clear();
    this.#sources.delete(knownId);
    this.#cancel(knownId);
    return fresh;
  }

  #settle(reader: Reader, home: Source): void {
    reader.home = home;
    home.readers.add(reader);
    if (reader.next >= home.coversFrom) reader.state = "live";
    else this.#ports.histories.read(reader);
  }

  #deliver(source: Source, answer: WatchResponse): void {
    // What a client cannot take now it gets from the history when it can. Nothing is kept for it here.
    if (!source.isInPieces) {
      for (const reader of source.readers) if (isLive(reader) && reader.client.isFull) reader.state = "late";
    }
    source.deliver(answer, isLive);
  }

  /** The member has ended a watcher, or does not take it over from another member. */
  #lost(source: Source, answer: WatchResponse): void {
    const readers = [...source.readers];
    this.#end(source);
    for (const reader of readers) {
      reader.home = undefined;
      this.#ports.histories.leave(reader);
      if (isCallerRefused(answer)) reader.client.refused();
      else reader.client.ended(reader, answer);
    }
  }

  #end(source: SharedWatcher): void {
    source.readers.clear();
    const id = this.#byName.get(source.spec.name);
    if (id === undefined || this.#sources.get(id) !== source) return;
    this.#sources.delete(id);
    this.#byName.delete(source.spec.name);
    this.#cancel(id);
    this.#closeIfIdle();
  }

  #cancel(watchId: bigint): void {
    if (this.#stream.isOpen) say(this.#stream, { kind: "cancelRequest", value: { watchId } });
  }

  #askNext(): void {
    this.#asking = new Set([...this.#asking, ...this.#askingNext]);
    this.#askingNext = new Set();
    this.#isAsked = true;
    if (this.#stream.isOpen) this.#sendProgress();
  }

  #sendProgress(): void {
    this.#progressTimer?.cancel();
    say(this.#stream, { kind: "progressRequest", value: WatchProgressRequest.create() });
    // Members say nothing while one of the watchers is behind. Clients ask again, as they would there.
    this.#progressTimer = this.#ports.clock.after(progressMs, () => this.#progressOver());
  }

  #progressOver(): void {
    this.#progressTimer?.cancel();
    this.#isAsked = false;
    this.#asking = new Set();
    if (this.#askingNext.size > 0) this.#askNext();
  }

  #progressed(answer: WatchResponse): void {
    if (this.#ports.trusts(answer)) {
      for (const source of this.#sources.values()) source.passed(answer.header?.revision ?? 0n, isLive);
    }
    for (const client of this.#asking) client.progressed(answer);
    this.#progressOver();
  }

  #updatePositions(): void {
    this.#positionTimer = this.#ports.clock.after(this.#positionMs, () => this.#updatePositions());
    if (!this.#isAsked) this.#askNext();
  }

  #broken(error: ClientError, isFinal: boolean): void {
    const nowMs = this.#ports.clock.monotonicMs();
    this.#brokenSinceMs ??= nowMs;
    // Whoever wants to be served by members with a leader only has to hear that there is none.
    const isOver = isFinal || error.code === "etcd/no-leader";
    const isOverdue = nowMs - this.#brokenSinceMs > patienceMs;
    const status = { code: error.status ?? lostMember.code, message: error.message };
    const cut = [...this.#sources.values()].filter((source) => source.isInPieces);
    const lost = [
      ...cut.flatMap(({ readers }) => Array.from(readers, ({ client }) => client)),
      ...[...this.#clients].filter((client) => isOver || (isOverdue && client.mayMove)),
    ];
    for (const client of lost) client.fail(status);
    if (isOver || isOverdue) this.#brokenSinceMs = undefined;
  }
}

/** Whether somebody still waits for a watcher. */
function isWanted({ reader }: Creation): boolean {
  return reader?.client.isOver !== true;
}
