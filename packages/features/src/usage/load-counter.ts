import type { ToCore } from "@quorate/core/contract";
import type { Flow } from "@quorate/core/schedule";
import { clientKey } from "./client-identity.js";
import { firstKeyOf, parentOfPrefix, prefixOf } from "./key-prefix.js";
import { type LoadPeriod, pairKey, parentOfPair } from "./load-period.js";
import { LoadTable, type Row } from "./load-table.js";

/** The request from which an event's key prefix is derived, or the prefix itself. */
type PrefixSource = ToCore | string | undefined;

/** The most clients, prefixes or pairs of both that one table counts separately. */
export const rowsMax = 512;
/**
 * An event is one call of `add`, and a request causes up to three. In each period, this many events of one client, and
 * of all clients, are attributed to prefixes without sampling.
 */
const exactEvents = { client: 300, all: 1200 } as const;
/**
 * A further event is sampled with a probability of this factor times its share of the period's requests, bytes and time
 * so far.
 */
const samplingFactor = 24;

/**
 * Counts the load of the current period by client and by key prefix. Clients are counted exactly, in a row that is
 * cached on their flow (the requests of one user on one connection). Finding a prefix costs a tenth as much as a get,
 * so under load prefixes are sampled. The sample grows with the logarithm of the load, and includes every expensive
 * event.
 */
export class LoadCounter {
  readonly #clients = new LoadTable(rowsMax);
  readonly #clientPrefixPairs = new LoadTable(rowsMax, parentOfPair);
  readonly #prefixes = new LoadTable(rowsMax, parentOfPrefix);
  #exactEvents = 0;
  /** Sums over the events that may have a prefix. They start at 1, since they are divisors. */
  #requests = 1;
  #bytes = 1;
  #timeMs = 1;
  #random = 1;

  /** The row of the flow's client in the current period. A row of an earlier period is closed, and is replaced. */
  clientOf(flow: Flow): Row {
    const row = flow.usage as Row | undefined;
    return row !== undefined && !row.isClosed ? row : this.#openClient(flow, row);
  }

  /** Takes separate numbers to avoid allocating an object, since it runs several times for each request. */
  add(
    flow: Flow,
    prefixSource: PrefixSource,
    requests: number,
    receivedBytes: number,
    sentBytes: number,
    timeMs: number,
  ): void {
    const client = this.clientOf(flow);
    client.requests += requests;
    client.receivedBytes += receivedBytes;
    client.sentBytes += sentBytes;
    client.timeMs += timeMs;
    if (prefixSource === undefined) return;
    const scale = this.#sample(client, requests, receivedBytes + sentBytes, timeMs);
    if (scale === 0) return;
    const prefix = typeof prefixSource === "string" ? prefixSource : prefixOfRequest(prefixSource);
    if (prefix === undefined) return;
    const row = this.#prefixes.rowOf(prefix);
    row.requests += scale * requests;
    row.receivedBytes += scale * receivedBytes;
    row.sentBytes += scale * sentBytes;
    row.timeMs += scale * timeMs;
    if (timeMs > 0) this.#clientPrefixPairs.rowOf(pairKey(client.key, prefix)).timeMs += scale * timeMs;
  }

  /** Ends the period. */
  take(): LoadPeriod {
    const { rows: clients, total } = this.#clients.take();
    this.#exactEvents = 0;
    this.#requests = 1;
    this.#bytes = 1;
    this.#timeMs = 1;
    return { total, clients, prefixes: this.#prefixes.take().rows, pairs: this.#clientPrefixPairs.take().rows };
  }

  #openClient(flow: Flow, closed: Row | undefined): Row {
    const row = this.#clients.rowOf(closed?.key ?? clientKey({ ...flow.connection, name: flow.name }));
    if (closed === undefined) row.connections++;
    flow.usage = row;
    return row;
  }

  /** @returns the number of events that this one stands for, or 0 if it is not sampled. */
  #sample(client: Row, requests: number, bytes: number, timeMs: number): number {
    this.#requests += requests;
    this.#bytes += bytes;
    this.#timeMs += timeMs;
    if (client.events++ < exactEvents.client && this.#exactEvents++ < exactEvents.all) return 1;
    // Sampling every nth event could synchronize with a client's loop. A seeded generator keeps simulations repeatable.
    this.#random = (Math.imul(this.#random, 1_664_525) + 1_013_904_223) & 0x3fff_ffff;
    const chance = samplingFactor * (requests / this.#requests + bytes / this.#bytes + timeMs / this.#timeMs);
    return this.#random < chance * 0x4000_0000 ? Math.max(1, 1 / chance) : 0;
  }
}

function prefixOfRequest(request: ToCore): string | undefined {
  const key = firstKeyOf(request);
  return key === undefined ? undefined : prefixOf(key);
}

/** The size of a request. The core sees a range only decoded, and the other kinds are tiny. */
export function bytesOf(request: ToCore): number {
  switch (request.kind) {
    case "range":
    case "range-stream": {
      const { range } = request.query;
      return range.kind === "key" ? range.key.length : range.start.length + (range.end?.length ?? 0);
    }
    case "propose":
      return request.entry.length;
    case "read-txn":
    case "watch-request":
      return request.request.length;
    default:
      return 0;
  }
}
