import { createHash } from "node:crypto";
import { setImmediate } from "node:timers/promises";
import * as proto from "@quorate/proto";
import { type Client, type ClientOptions, createClient } from "../../src/index.js";
import type { CallFailure, CallSettings, DuplexStream, StreamHandlers, Transport } from "../../src/transport.js";
import { ManualClock } from "../manual-clock.js";
import { FakeStore, Rejection } from "./fake-store.js";
import { FakeWatchStream } from "./fake-watch.js";

/** What happens to a message. "late" fails its call, but a request is still executed afterwards. */
export type Fate = "deliver" | "delay" | "drop" | "reset" | "late";
type Schedule = (run: () => void) => void;
type Message = Readonly<{ method: string; url: string; isRequest: boolean }>;
type Call = Readonly<{ method: string; url: string; needsLeader: boolean; end(failure?: CallFailure): void }>;

const failure = (status: number, message: string): CallFailure => ({ status, message, wasSent: true });
const reset = failure(14, "Connection dropped");
const cancelled = failure(1, "Cancelled on client");
const noLeader = failure(14, "etcdserver: no leader");
/** Keep-alive pings detect a dead connection after this time. */
const pingMs = 15_000;

/** Three members over one store, and the network to them, in simulated time. */
export class Simulation {
  readonly urls = ["http://a:1", "http://b:1", "http://c:1"];
  readonly clock = new ManualClock();
  readonly calls = new Set<Call>();
  readonly watchStreams = new Set<FakeWatchStream>();
  /** The pending timers of all clients. */
  readonly timers = new Set<object>();
  readonly #leaderless = new Set<string>();
  readonly #expiries = new Map<bigint, { cancel(): void }>();
  store = new FakeStore();
  version = "3.7.1";
  fateOf: (message: Message) => Fate = () => "deliver";
  /** Called whenever a client is about to be resumed, by a message or a timer. */
  onResume = (): void => {};
  #state: number;
  #restores = 0;

  constructor(seed = 1) {
    this.#state = Math.imul(seed, 0x9e3779b1);
  }

  readonly random = (): number => {
    this.#state = (Math.imul(this.#state, 1664525) + 1013904223) >>> 0;
    return this.#state / 2 ** 32;
  };

  /** @param schedule runs the client's timers and hands it its messages. It can hold them back, as in a paused process. */
  client(options: Partial<ClientOptions> = {}, schedule: Schedule = (run) => run()): Client {
    const after = (delayMs: number, run: () => void) => {
      // Node's timers can fire a fraction of a millisecond early.
      const timer = this.clock.after(Math.max(1, delayMs - this.random()), () => {
        this.onResume();
        schedule(() => this.timers.delete(timer) && run());
      });
      this.timers.add(timer);
      return { cancel: () => this.timers.delete(timer) && timer.cancel() };
    };
    const clock = { nowMs: () => this.clock.nowMs(), after };
    return createClient(
      { endpoints: this.urls, ...options },
      { clock, random: this.random, transport: ({ url }) => this.#transport(url, schedule) },
    );
  }

  sleep(delayMs: number): Promise<void> {
    return new Promise((resolve) => this.clock.after(delayMs, resolve));
  }

  /** Advances time until the promise settles. @throws if that takes a simulated hour. */
  async run<T>(promise: Promise<T>): Promise<T> {
    let isSettled = false;
    void Promise.allSettled([promise]).then(() => {
      isSettled = true;
    });
    const endMs = this.clock.nowMs() + 3_600_000;
    for (await setImmediate(); !isSettled; await setImmediate()) {
      const nextMs = Math.min(...this.clock.dueMs);
      if (nextMs > endMs) throw new Error("a call hangs");
      this.clock.advance(nextMs - this.clock.nowMs() + 1e-6);
    }
    return promise;
  }

  /** Breaks all connections. */
  restart(): void {
    for (const call of [...this.calls]) call.end(reset);
  }

  /** Replaces the cluster by one that starts from this snapshot. Its leases begin their TTL again. */
  restore(snapshot: FakeStore): void {
    this.restart();
    this.#restores += 1;
    this.store = snapshot;
    for (const id of snapshot.leases.keys()) this.#renew(id);
  }

  /** The member loses its leader: it ends the calls that require one, and is silent on the others. */
  isolate(url: string): void {
    this.#leaderless.add(url);
    for (const call of [...this.calls]) if (call.url === url && call.needsLeader) call.end(noLeader);
  }

  /** The member has a leader again. */
  rejoin(url: string): void {
    this.#leaderless.delete(url);
  }

  keys(prefix: string): string[] {
    const range = proto.RangeRequest.create({ key: Buffer.from(prefix), rangeEnd: Buffer.from(`${prefix}~`) });
    return this.store.range(range).kvs.map(({ key }) => Buffer.from(key).toString());
  }

  #transport(url: string, schedule: Schedule): Transport {
    const own = new Set<Call>();
    const bidi: Transport["bidi"] = (path, settings, handlers) =>
      this.#open({ url, path, own }, settings, {
        onMessage: (message) => schedule(() => handlers.onMessage(message)),
        onEnd: (cause) => schedule(() => handlers.onEnd(cause)),
      });
    return {
      bidi,
      unary: (path, request, settings) =>
        new Promise((resolve) => {
          const stream = bidi(path, settings, {
            onMessage(message) {
              resolve({ kind: "answer", message });
              stream.cancel();
            },
            onEnd: (cause) => resolve({ kind: "failed", failure: cause ?? reset }),
          });
          stream.send(request);
        }),
      serverStream(path, request, settings, handlers) {
        const stream = bidi(path, settings, handlers);
        stream.send(request);
        return stream;
      },
      close() {
        for (const call of own) call.end(cancelled);
      },
    };
  }

  #open(
    { url, path, own }: { url: string; path: string; own: Set<Call> },
    settings: CallSettings,
    handlers: StreamHandlers,
  ): DuplexStream {
    const method = path.slice(path.lastIndexOf("/") + 1);
    const cancel = () => end(cancelled);
    const end = (cause?: CallFailure) => {
      if (!this.calls.delete(call)) return;
      own.delete(call);
      deadline.cancel();
      settings.signal?.removeEventListener("abort", cancel);
      watch?.close();
      if (watch !== undefined) this.watchStreams.delete(watch);
      queueMicrotask(() => handlers.onEnd(cause));
    };
    const call: Call = { method, url, needsLeader: settings.metadata.has("hasleader"), end };
    const [toServer, toClient] = [this.#link(call, true), this.#link(call, false)];
    const respond = (bytes: Uint8Array) =>
      toClient(() => {
        this.onResume();
        if (this.calls.has(call)) handlers.onMessage(bytes);
      });
    const watch = method === "Watch" ? new FakeWatchStream(this.store, respond, false) : undefined;
    if (watch !== undefined) this.watchStreams.add(watch);
    const deadline = this.clock.after(settings.timeoutMs ?? Number.POSITIVE_INFINITY, () =>
      end(failure(4, "Deadline exceeded")),
    );
    this.calls.add(call);
    own.add(call);
    settings.signal?.addEventListener("abort", cancel);
    if (settings.signal?.aborted === true) cancel();
    if (call.needsLeader && this.#leaderless.has(url)) end(noLeader);
    const restores = this.#restores;
    const serve = (request: Uint8Array) => {
      if (restores !== this.#restores) return;
      if (watch !== undefined) return watch.receive(request, () => {});
      try {
        for (const response of this.#execute(method, request)) respond(response);
        if (method === "RangeStream") toClient(end);
      } catch (error) {
        if (!(error instanceof Rejection)) throw error;
        toClient(() => end(failure(error.status, error.message)));
      }
    };
    // Cancelling a call does not stop a request that is on its way.
    return { send: (request) => toServer(() => serve(request)), cancel, pause() {}, resume() {}, endSending() {} };
  }

  /** One direction of a call. It keeps the order of messages, and delivers none after a lost one. */
  #link(call: Call, isRequest: boolean): (deliver: () => void) => void {
    let lastMs = 0;
    let isDead = false;
    return (deliver) => {
      if (isDead || !this.calls.has(call) || this.#leaderless.has(call.url)) return;
      const fate = this.fateOf({ method: call.method, url: call.url, isRequest });
      isDead = fate !== "deliver" && fate !== "delay";
      if (isDead) this.clock.after(fate === "drop" ? pingMs : 1, () => call.end(reset));
      if (fate === "drop" || fate === "reset") return;
      const nowMs = this.clock.nowMs();
      lastMs = Math.max(lastMs + 0.001, nowMs + (fate === "deliver" ? 2 : 2_000) * (1 + this.random()));
      this.clock.after(lastMs - nowMs, deliver);
    };
  }

  #execute(method: string, request: Uint8Array): Uint8Array[] {
    const { store } = this;
    const { header } = store;
    switch (method) {
      case "Range":
        return [proto.RangeResponse.encode(store.range(proto.RangeRequest.decode(request)))];
      case "RangeStream":
        return [proto.RangeStreamResponse.encode({ rangeResponse: store.range(proto.RangeRequest.decode(request)) })];
      case "Put":
        return [proto.PutResponse.encode(store.put(proto.PutRequest.decode(request)))];
      case "DeleteRange":
        return [proto.DeleteRangeResponse.encode(store.deleteRange(proto.DeleteRangeRequest.decode(request)))];
      case "Txn":
        return [proto.TxnResponse.encode(store.txn(proto.TxnRequest.decode(request)))];
      case "LeaseGrant": {
        const { ID, TTL } = proto.LeaseGrantRequest.decode(request);
        return [proto.LeaseGrantResponse.encode(this.#renew(store.grant(TTL, ID)))];
      }
      case "LeaseKeepAlive":
        return [proto.LeaseKeepAliveResponse.encode(this.#renew(proto.LeaseKeepAliveRequest.decode(request).ID))];
      case "LeaseTimeToLive": {
        const TTL = store.leases.get(proto.LeaseTimeToLiveRequest.decode(request).ID)?.ttlSeconds ?? -1n;
        return [proto.LeaseTimeToLiveResponse.encode({ header, TTL, grantedTTL: TTL })];
      }
      case "LeaseRevoke":
        store.revoke(proto.LeaseRevokeRequest.decode(request).ID);
        return [proto.LeaseRevokeResponse.encode({ header })];
      case "MemberList":
        return [proto.MemberListResponse.encode({ header })];
      case "Status":
        return [proto.StatusResponse.encode({ header, version: this.version })];
      case "Snapshot":
        return [request, createHash("sha256").update(request).digest()].map((blob) =>
          proto.SnapshotResponse.encode({ blob }),
        );
      default:
        // The client keeps no state for administrative calls, so an empty response is enough.
        return [new Uint8Array(0)];
    }
  }

  #renew(ID: bigint): { ID: bigint; TTL: bigint } {
    const { store } = this;
    const TTL = store.leases.get(ID)?.ttlSeconds ?? 0n;
    this.#expiries.get(ID)?.cancel();
    if (TTL > 0n)
      this.#expiries.set(
        ID,
        this.clock.after(Number(TTL) * 1_000, () => store.leases.has(ID) && store.revoke(ID)),
      );
    return { ID, TTL };
  }
}
