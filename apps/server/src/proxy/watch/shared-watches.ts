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

/** How long clients that allow failover wait for a working member. The others wait without a limit, as on etcd. */
const patienceMs = 10_000;
/** The timeout of a progress request. */
const progressMs = 1_000;
/**
 * How often a progress request advances the watchers' resume revisions. A stale one may be compacted before a
 * reconnect.
 */
const positionMs = { moving: 2_000, staying: 30_000 };

/** The watch id of answers that belong to no watcher. */
const noWatcher = -1n;

/** A watcher that waits for the member's `created` response. Members respond in the order of the requests. */
type Creation = { readonly source: Source; readonly id: bigint; readonly reader: Reader | undefined };

/** The dependencies of a `SharedWatches`. */
export type SharedWatchesPorts = Readonly<{
  clock: Clock;
  open: OpenWatchStream;
  decode: DecodeAnswer;
  trusts: TrustsProgress;
  histories: Histories;
  shared: SharingCount;
  /** The clients have set `hasleader`: their streams must fail while the member has no leader. */
  needsLeader: boolean;
}>;

/**
 * Coalesces the watchers of all clients with the same credentials, on one stream to a member.
 *
 * Each client watcher is first created at the member, which validates the request and reports its start revision. If
 * the stream already has a watcher for the same keys, the one that starts later is canceled at once, since the other
 * delivers all its events. So members keep one watcher for each distinct request, and every client gets the responses
 * that it would get from a member.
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
  /** The clients that wait for the progress request in flight, and those that asked after it was sent. */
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

  /** The number of client watchers that need no watcher of their own at the member. */
  get spared(): number {
    return [...this.#sources.values()].reduce((sum, { readers }) => sum + readers.size - 1, 0);
  }

  /** Whether no client is left. */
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

  /** Creates a watcher at the member. The outcome is reported to its client. */
  create(reader: Reader): void {
    // A past start revision is served by a catch-up stream later. A negative one is passed on for the member to reject.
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

  /** Requests a progress notification for a client. It gets none if one of its watchers is behind. */
  askProgress(client: WatchClient): void {
    this.#askingNext.add(client);
    if (!this.#isAsked) this.#askNext();
  }

  /** The client is gone. */
  forget(client: WatchClient): void {
    this.#clients.delete(client);
    this.#asking.delete(client);
    this.#askingNext.delete(client);
    // On an open stream the creations in flight must stay, since responses are matched to them by order.
    if (!this.#stream.isOpen) this.#creations = this.#creations.filter(isWanted);
    if (this.isEmpty) this.#close();
    else this.#closeIfIdle();
  }

  /** Whether the stream has no watchers and no pending creations. */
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

  /** Creates all watchers again on a new stream, and records the order in which the responses are expected. */
  #begin(): void {
    const waiting = this.#creations.filter((creation) => creation.reader !== undefined && isWanted(creation));
    const known = [...this.#sources].map(([id, source]) => ({ source, id, reader: undefined }));
    this.#creations = [...known, ...waiting];
    for (const creation of this.#creations) this.#request(creation);
    if (this.#isIdle) this.#stream.markHealthy(); // No response will come to show that the stream works.
    if (this.#isAsked) this.#sendProgress();
    this.#positionTimer ??= this.#ports.clock.after(this.#positionMs, () => this.#updatePositions());
  }

  #receive(message: Uint8Array): void {
    this.#stream.markHealthy();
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

  /** Keeps only one member watcher for the same keys. @returns the one that is kept. */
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
    // The old watcher has delivered an event that the new one has yet to deliver, so keep the new one. Client watchers
    // that already have the event skip it.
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
    // Nothing is buffered for a client that cannot accept events now. It catches up from history later.
    if (!source.isInPieces) {
      for (const reader of source.readers) if (isLive(reader) && reader.client.isFull) reader.state = "late";
    }
    source.deliver(answer, isLive);
  }

  /** The member has canceled a watcher, or has rejected its creation after a reconnect. */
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
    // Members do not respond while a watcher is behind. Clients then repeat the request, as they would at a member.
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
    // Clients that require a leader must be told at once that there is none.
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

/** Whether the client that requested the watcher is still connected. */
function isWanted({ reader }: Creation): boolean {
  return reader?.client.isOver !== true;
}
