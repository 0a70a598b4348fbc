import { IdMap } from "@quorate/common";
import type { Caller, FromCore, ToCore } from "@quorate/core/contract";
import type { Flow, FlowObserver, Flows, WatcherObserver, WorkAccount } from "@quorate/core/schedule";
import type { KeyRange } from "@quorate/mvcc";
import { lengthOf } from "@quorate/state-machine";
import { parentOfPrefix, prefixOf, startOf } from "./key-prefix.js";
import { bytesOf, LoadCounter, rowsMax } from "./load-counter.js";
import type { LoadPeriod } from "./load-period.js";
import { getOrCreateCounts, LoadTable, type Row } from "./load-table.js";

/**
 * The most time that a client is charged for one uninterrupted piece of work. Only a write over a key range
 * legitimately takes longer. Any other long piece means that the process or its disk stalled, which is not the client's
 * fault.
 */
const stepMsMax = 80;
const uncountedWatchersMax = 4096;

type Call = ToCore & Readonly<{ caller: Caller; serial: number }>;
/** The open watchers, counted by client and by prefix. `uncounted` lists those whose sent bytes are not counted yet. */
type OpenWatchers = {
  readonly clients: LoadTable;
  readonly prefixes: LoadTable;
  count: number;
  readonly uncounted: CountedWatcher[];
};

/**
 * Observes the requests, responses and scheduled work of the core, and counts them by client and key prefix. A client
 * is known by its flow, which stands for the requests of one user on one connection.
 */
export class LoadMeter implements FlowObserver {
  readonly #flows: Flows;
  readonly #counter = new LoadCounter();
  /** The calls that the API layer has open, except for writes. */
  readonly #calls = new IdMap<Call>();
  /** The last response whose call is not in `#calls`. The work of a write is reported right after its response. */
  readonly #lastWriteResponse = { serial: 0, bytes: 0 };
  /**
   * The most recent call, which is not yet in `#calls`, and its load so far. Most gets finish before the next call
   * arrives, so they are counted once and never enter the map.
   */
  #latestCall: Call | undefined;
  #latestFlow: Flow;
  readonly #latestLoad = { sentBytes: 0, timeMs: 0, isOpen: false };
  /** The flow of each open watch stream, by its ID. */
  readonly #streams = new Map<number, Flow>();
  readonly #watchers: OpenWatchers = {
    clients: new LoadTable(rowsMax),
    prefixes: new LoadTable(rowsMax, parentOfPrefix),
    count: 0,
    uncounted: [],
  };

  constructor(flows: Flows) {
    this.#flows = flows;
    this.#latestFlow = flows.internal;
  }

  received(request: ToCore): void {
    this.#countLatest();
    switch (request.kind) {
      case "watch-open":
        return void this.#streams.set(request.stream, this.#flows.of(request.caller));
      case "watch-close":
        return void this.#streams.delete(request.stream);
      case "watch-request":
        return this.#countRequest(this.#streams.get(request.stream) ?? this.#flows.internal, request);
      case "cancel":
        return void this.#calls.delete(request.serial);
    }
    const { caller } = request as Partial<Call>;
    if (caller?.connection === undefined) return;
    this.#latestCall = request as Call;
    this.#latestFlow = this.#flows.of(caller);
    this.#latestLoad.isOpen = true;
  }

  sent(response: FromCore): void {
    const { kind } = response;
    if (kind === "watch" || kind === "state") return;
    const { serial } = response;
    const isLatest = serial === this.#latestCall?.serial;
    if (kind === "fail") {
      if (isLatest) this.#latestLoad.isOpen = false;
      else if (!this.#calls.delete(serial)) this.#streams.delete(serial);
      return;
    }
    const bytes = lengthOf(response.parts);
    const isLast = kind === "reply" || (kind === "chunk" ? response.last : response.remainingBytes === 0);
    if (isLatest) {
      this.#latestLoad.isOpen = !isLast;
      this.#latestLoad.sentBytes += bytes;
      return;
    }
    const call = this.#calls.get(serial);
    if (call === undefined) {
      const last = this.#lastWriteResponse;
      last.bytes = last.serial === serial ? last.bytes + bytes : bytes;
      last.serial = serial;
      return;
    }
    if (isLast) this.#calls.delete(serial);
    this.#counter.add(this.#flows.of(call.caller), call, 0, 0, bytes, 0);
  }

  /** Charges a piece of scheduled work, which took `ms`, to its client. */
  readonly onWork = ({ flow, request }: WorkAccount, ms: number): void => {
    if (flow === this.#flows.internal) return;
    const isWrite = request?.kind === "propose";
    const timeMs = ms <= stepMsMax || (isWrite && request.coversRange === true) ? ms : stepMsMax;
    if (request !== undefined && request === this.#latestCall) this.#latestLoad.timeMs += timeMs;
    else this.#counter.add(flow, request, 0, 0, isWrite ? this.#takeResponseBytes(request.serial) : 0, timeMs);
  };

  watcherAdded(flow: Flow, range: KeyRange): WatcherObserver | undefined {
    return flow === this.#flows.internal ? undefined : new CountedWatcher(this.#counter, this.#watchers, flow, range);
  }

  /** The load since the last call, with the watchers that are open now. */
  take(): LoadPeriod {
    this.#countLatest();
    flushWatcherBytes(this.#watchers);
    const period = this.#counter.take();
    period.total.watchers = this.#watchers.count;
    for (const table of ["clients", "prefixes"] as const) {
      for (const [key, { watchers }] of this.#watchers[table].rows)
        getOrCreateCounts(period[table], key).watchers = watchers;
    }
    return period;
  }

  #countLatest(): void {
    const call = this.#latestCall;
    if (call === undefined) return;
    const load = this.#latestLoad;
    this.#counter.add(this.#latestFlow, call, 1, bytesOf(call), load.sentBytes, load.timeMs);
    if (load.isOpen && call.kind !== "propose") this.#calls.set(call.serial, call);
    this.#latestCall = undefined;
    load.sentBytes = load.timeMs = 0;
  }

  #takeResponseBytes(serial: number): number {
    const last = this.#lastWriteResponse;
    if (last.serial !== serial) return 0;
    const { bytes } = last;
    last.bytes = 0;
    return bytes;
  }

  #countRequest(flow: Flow, request: ToCore): void {
    if (flow !== this.#flows.internal) this.#counter.add(flow, request, 1, bytesOf(request), 0, 0);
  }
}

function flushWatcherBytes({ uncounted }: OpenWatchers): void {
  for (const watcher of uncounted.splice(0)) watcher.count();
}

class CountedWatcher implements WatcherObserver {
  readonly #counter: LoadCounter;
  readonly #open: OpenWatchers;
  readonly #flow: Flow;
  readonly #client: Row;
  readonly #prefix: Row;
  #sentBytes = 0;

  constructor(counter: LoadCounter, open: OpenWatchers, flow: Flow, range: KeyRange) {
    this.#counter = counter;
    this.#open = open;
    this.#flow = flow;
    this.#client = open.clients.rowOf(counter.clientOf(flow).key);
    this.#prefix = open.prefixes.rowOf(prefixOf(startOf(range)));
    this.#client.watchers++;
    this.#prefix.watchers++;
    open.count++;
  }

  sent(bytes: number): void {
    const isListed = this.#sentBytes > 0;
    this.#sentBytes += bytes;
    if (!isListed && this.#open.uncounted.push(this) >= uncountedWatchersMax) flushWatcherBytes(this.#open);
  }

  /** Adds the bytes that were sent since the last call to the load of the watcher's client and prefix. */
  count(): void {
    this.#counter.add(this.#flow, this.#prefix.key, 0, 0, this.#sentBytes, 0);
    this.#sentBytes = 0;
  }

  removed(): void {
    if (--this.#client.watchers === 0) this.#open.clients.close(this.#client);
    let prefix = this.#prefix;
    while (prefix.mergedInto !== undefined) prefix = prefix.mergedInto;
    if (--prefix.watchers === 0) this.#open.prefixes.close(prefix);
    this.#open.count--;
  }
}
