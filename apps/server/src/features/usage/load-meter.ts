import { IdMap } from "@quorate/common";
import type { KeyRange } from "@quorate/mvcc";
import { lengthOf } from "@quorate/state-machine";
import type { Caller, FromCore, ToCore } from "../../core/contract/core-link.js";
import type { Flow, FlowObserver, Flows, WatcherObserver } from "../../core/schedule/flows.js";
import type { Account } from "../../core/schedule/scheduler.js";
import { parentOfPrefix, prefixOf, startOf } from "./key-prefix.js";
import { bytesOf, LoadCounter, rowsMax } from "./load-counter.js";
import type { Period } from "./load-period.js";
import { countsAt, LoadTable, type Row } from "./load-table.js";

/**
 * Only a write over a range is reported in one long piece. If anything else takes longer than this, the
 * process or its disk has stalled, which is not the fault of the client that happened to be served.
 */
const stepMsMax = 80;

type Call = ToCore & Readonly<{ caller: Caller }>;
type OpenWatchers = { readonly clients: LoadTable; readonly prefixes: LoadTable; count: number };

/** Turns the kernel's messages and work into counts. */
export class LoadMeter implements FlowObserver {
  readonly #flows: Flows;
  readonly #counter = new LoadCounter();
  /** The calls and watch streams that the API layer has open. */
  readonly #calls = new IdMap<Call>();
  readonly #streams = new Map<number, Flow>();
  readonly #watchers: OpenWatchers = {
    clients: new LoadTable(rowsMax),
    prefixes: new LoadTable(rowsMax, parentOfPrefix),
    count: 0,
  };

  constructor(flows: Flows) {
    this.#flows = flows;
  }

  received(request: ToCore): void {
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
    if (!("caller" in request) || request.caller?.connection === undefined) return;
    const flow = this.#flows.of(request.caller);
    this.#calls.set(request.serial, request as Call);
    this.#countRequest(flow, request);
  }

  sent(response: FromCore): void {
    const { kind } = response;
    if (kind === "watch" || kind === "state") return;
    const { serial } = response;
    if (kind === "fail") return void (this.#calls.delete(serial) || this.#streams.delete(serial));
    const call = this.#calls.get(serial);
    if (call === undefined) return;
    if (kind === "reply" || (kind === "chunk" ? response.last : response.restBytes === 0)) this.#calls.delete(serial);
    this.#counter.add(this.#flows.of(call.caller), call, 0, 0, lengthOf(response.parts), 0);
  }

  readonly worked = ({ flow, request }: Account, ms: number): void => {
    if (flow === this.#flows.internal) return;
    const isPlausible = ms <= stepMsMax || (request?.kind === "propose" && request.coversRange === true);
    this.#counter.add(flow, request, 0, 0, 0, isPlausible ? ms : stepMsMax);
  };

  watcherAdded(flow: Flow, range: KeyRange): WatcherObserver | undefined {
    return flow === this.#flows.internal ? undefined : new CountedWatcher(this.#counter, this.#watchers, flow, range);
  }

  /** The load since the last call, with the watchers that are open now. */
  take(): Period {
    const period = this.#counter.take();
    period.total.watchers = this.#watchers.count;
    for (const table of ["clients", "prefixes"] as const) {
      for (const [key, { watchers }] of this.#watchers[table].rows) countsAt(period[table], key).watchers = watchers;
    }
    return period;
  }

  #countRequest(flow: Flow, request: ToCore): void {
    if (flow !== this.#flows.internal) this.#counter.add(flow, request, 1, bytesOf(request), 0, 0);
  }
}

class CountedWatcher implements WatcherObserver {
  readonly #counter: LoadCounter;
  readonly #open: OpenWatchers;
  readonly #flow: Flow;
  readonly #client: Row;
  readonly #prefix: Row;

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
    this.#counter.add(this.#flow, this.#prefix.key, 0, 0, bytes, 0);
  }

  removed(): void {
    if (--this.#client.watchers === 0) this.#open.clients.close(this.#client);
    let prefix = this.#prefix;
    while (prefix.mergedInto !== undefined) prefix = prefix.mergedInto;
    if (--prefix.watchers === 0) this.#open.prefixes.close(prefix);
    this.#open.count--;
  }
}
