import { ClientError, type PersistentStreamHooks } from "@quorate/client";
import { type Event, type WatchCreateRequest, WatchRequest, WatchResponse } from "@quorate/proto";
import { spanOf, toLatin1 } from "../../src/proxy/keys/key-span.js";
import type { WatchStream } from "../../src/proxy/watch/watch-stream.js";

type Watcher = { id: bigint; request: WatchCreateRequest; next: bigint };

/** Events of the past that one answer holds at most. */
const batchMax = 3;

/**
 * The watch service of a member in a few lines: a history, and streams whose answers wait until the test lets them through. What follows
 * is what etcd promises: created answers in order, events of one watcher in order, progress only when nobody is behind.
 */
export class WatchingMember {
  readonly streams: MemberStream[] = [];
  readonly events: Event[] = [];
  revision = 1n;
  compacted = 0n;
  /** Tells of progress while watchers are behind, as etcd did up to 3.5.7. */
  isHasty = false;

  readonly open = (hooks: PersistentStreamHooks): MemberStream => {
    const stream = new MemberStream(this, hooks);
    this.streams.push(stream);
    return stream;
  };

  put(key: string, value: string): void {
    this.revision += 1n;
    const kv = { key: Buffer.from(key), value: Buffer.from(value), modRevision: this.revision };
    this.events.push({ type: 0, kv: { createRevision: 2n, version: 1n, lease: 0n, ...kv }, prevKv: undefined });
  }

  /** Watchers that the member has to serve. */
  get watcherCount(): number {
    return this.streams.reduce((sum, stream) => sum + stream.watchers.size, 0);
  }

  /** Lets everything through until nobody has anything more to say. */
  async settle(): Promise<void> {
    for (let isQuiet = false; !isQuiet;) {
      isQuiet = true;
      for (const stream of this.streams) if (stream.step()) isQuiet = false;
      await Promise.resolve(); // what clients ask next follows behind the answer
    }
  }
}

/** One stream to the member, as the proxy holds it. */
export class MemberStream implements WatchStream {
  readonly watchers = new Map<bigint, Watcher>();
  readonly #member: WatchingMember;
  readonly #hooks: PersistentStreamHooks;
  #responses: WatchResponse[] = [];
  #stops = 0;
  isOpen = false;
  isPaused = false;

  constructor(member: WatchingMember, hooks: PersistentStreamHooks) {
    this.#member = member;
    this.#hooks = hooks;
  }

  start(): void {
    if (this.isOpen) return;
    this.isOpen = true;
    this.#hooks.onOpen();
  }

  stop(): void {
    this.#stops += 1;
    this.isOpen = false;
    this.watchers.clear();
    this.#responses = [];
  }

  /** The connection breaks, and is there again at once unless the proxy stops the stream. What was on its way is lost. */
  break(): void {
    if (!this.isOpen) return;
    this.stop();
    this.isPaused = false;
    const stops = this.#stops;
    this.#hooks.onBroken(new ClientError({ code: "etcd/unavailable", message: "gone", status: 14 }), false);
    if (stops === this.#stops) this.start();
  }

  markHealthy(): void {}

  get mayMove(): boolean {
    return this.#hooks.mayMove?.() ?? true;
  }

  /** Authentication has been enabled. */
  refuseCaller(): void {
    for (const watchId of this.watchers.keys()) this.#respond({ watchId });
    for (const watchId of this.watchers.keys())
      this.#respond({ watchId, canceled: true, cancelReason: "etcdserver: user name is empty" });
    this.watchers.clear();
  }

  pause(): void {
    this.isPaused = true;
  }

  resume(): void {
    this.isPaused = false;
  }

  send(message: Uint8Array): void {
    const { requestUnion } = WatchRequest.decode(message);
    if (requestUnion?.kind === "createRequest") this.#create(requestUnion.value);
    else if (requestUnion?.kind === "cancelRequest") {
      const { watchId } = requestUnion.value;
      if (this.watchers.delete(watchId)) this.#respond({ watchId, canceled: true });
    } else if (this.#isCurrent()) this.#respond({ watchId: -1n });
  }

  /** Lets one answer through. @returns whether there was one. */
  step(): boolean {
    if (!this.isOpen || this.isPaused) return false;
    if (this.#responses.length === 0) for (const watcher of this.watchers.values()) this.#read(watcher);
    const response = this.#responses.shift();
    if (response !== undefined) this.#hooks.onMessage(WatchResponse.encode(response));
    return response !== undefined;
  }

  #create(request: WatchCreateRequest): void {
    const id = request.watchId;
    if (request.startRevision < 0n) {
      this.#respond({ watchId: -1n, created: true, canceled: true, cancelReason: "compacted" });
      return;
    }
    const next = request.startRevision === 0n ? this.#member.revision + 1n : request.startRevision;
    this.watchers.set(id, { id, request, next });
    this.#respond({ watchId: id, created: true });
  }

  #read(watcher: Watcher): void {
    const { compacted } = this.#member;
    if (watcher.next < compacted) {
      this.watchers.delete(watcher.id);
      this.#respond({ watchId: watcher.id, canceled: true, compactRevision: compacted });
      return;
    }
    const span = spanOf(watcher.request.key, watcher.request.rangeEnd);
    const isMeant = ({ kv }: Event): boolean => {
      const key = toLatin1(kv?.key ?? new Uint8Array());
      const isInside = key >= span.start && (span.end === undefined || key < span.end);
      return (kv?.modRevision ?? 0n) >= watcher.next && isInside;
    };
    const events = this.#member.events.filter(isMeant).slice(0, batchMax);
    if (events.length === 0) return;
    watcher.next = (events.at(-1)?.kv?.modRevision ?? 0n) + 1n;
    this.#respond({ watchId: watcher.id, events });
  }

  #isCurrent(): boolean {
    const { events, isHasty } = this.#member;
    if (isHasty) return true;
    return [...this.watchers.values()].every(({ next, request }) => {
      const { start, end } = spanOf(request.key, request.rangeEnd);
      return !events.some(({ kv }) => {
        const key = toLatin1(kv?.key ?? new Uint8Array());
        return (kv?.modRevision ?? 0n) >= next && key >= start && (end === undefined || key < end);
      });
    });
  }

  #respond(parts: Partial<WatchResponse>): void {
    const header = { clusterId: 1n, memberId: 2n, revision: this.#member.revision, raftTerm: 2n };
    this.#responses.push(WatchResponse.create({ header, ...parts }));
  }
}
