import type { Clock, Timer } from "@quorate/common";
import { connectionFraction, reserveFraction } from "@quorate/core/contract";
import type { ConnectionGate, ConnectionPermit } from "@quorate/transport";
import { UsageByClient } from "./usage-by-client.js";

const kibibyte = 1024;
/** The resident memory of an idle connection with one watch, and of a socket that has only been accepted. */
const costBytes = { tls: 64 * kibibyte, http1: 20 * kibibyte, http2: 14 * kibibyte, socket: 6 * kibibyte } as const;
/**
 * The size of the reserve, which admits new clients when the memory for connections (the share) is full. It is a small
 * fraction, because the share is already most of the memory limit. Handshakes get as much again.
 */
const reserveBytesOf = (shareBytes: number): number => Math.max(shareBytes / 64, 32 * costBytes.tls);
/**
 * For this long, a connection in its handshake is not evicted by others from its address. It covers distant clients.
 */
const handshakeGraceMs = 2000;
/** A gRPC client whose connection was replaced returns at once. It is refused within this time, which makes it back off. */
const replaceEveryMs = 250;
/**
 * The connections per client, and streams per connection, that get priority. It is enough for probes and CLI commands.
 */
const guaranteedCount = 4;
/** While writes are rejected for lack of memory, each check closes `fraction` of the connections, for `lastsMs`. */
const shedding = { everyMs: 3000, fraction: 1 / 16, lastsMs: 600_000 } as const;
const streamBytes = 4000;
/** More streams would exhaust Node's heap, whatever the memory limit. */
const streamsMax = 750_000;

type Accepted = Parameters<ConnectionGate["admit"]>[0];
/** A connection's record. `bytes` is its estimated memory, and `sinceMs` the start of its current handshake phase. */
type Entry = { readonly connection: Accepted; client: string; bytes: number; sinceMs: number };

type Ports = Readonly<{
  clock: Pick<Clock, "monotonicMs" | "after">;
  /** This thread's part of the memory budget for connections. */
  connectionBytes(): number;
  heapBytes(): number;
  /** Without `hasMemory`, the member is so close to its memory limit that it rejects writes. */
  state(): Readonly<{ hasMemory: boolean; hasMemoryPressure: boolean }> | undefined;
  /** Requests that wait in a bounded queue, where backpressure slows their clients. */
  queuedRequests(): number;
}>;

/**
 * Decides which client connections and streams one thread has memory for.
 *
 * Established connections fill the thread's *share* of the memory budget, and a connection within the share is never
 * closed to admit another. When the share is full, new connections use a small *reserve*, in which they evict those of
 * the client that holds the most. So one client that leaks connections cannot lock out probes and operators.
 * @see contributing/decisions/0072-limits-on-client-resources.md
 */
export class ConnectionBudget implements ConnectionGate {
  readonly refusal = "too many connections for the memory of this member: close unused ones, or raise --memory-limit";
  readonly #ports: Ports;
  /** Connections that are not established yet, grouped by address. */
  readonly #handshaking = new UsageByClient<Entry>();
  /** Connections within the share, grouped by address, certificate name and protocol. */
  readonly #established = new UsageByClient<Entry>();
  readonly #reserve = new UsageByClient<Entry>();
  #replacedMs = Number.NEGATIVE_INFINITY;
  /** After connections were shed, only this fraction of the share may be filled for a while. */
  #ceiling = { fraction: 1, untilMs: Number.NEGATIVE_INFINITY };
  #timer: Timer | undefined;

  constructor(ports: Ports) {
    this.#ports = ports;
  }

  admit(connection: Accepted): ConnectionPermit | undefined {
    const entry: Entry = { connection, client: connection.address, bytes: 0, sinceMs: 0 };
    if (!this.#admitHandshake(entry, costBytes.socket)) return undefined;
    return {
      beginHandshake: () => this.#admitHandshake(entry, costBytes.tls),
      establish: ({ isTls, commonName = "" }, protocol) => {
        this.#release(entry);
        entry.bytes = costBytes[isTls ? "tls" : protocol];
        entry.client = `${connection.address} ${protocol} ${commonName}`;
        if (this.#admitToShare(entry)) return true;
        return this.#admitToReserve(entry, { isPreferred: connection.isLocal || protocol === "http1" });
      },
      release: () => this.#release(entry),
    };
  }

  /** @param clientHolding the open streams of the connection. @param total those of all connections. */
  admitsStream(clientHolding: number, total: number): boolean {
    if (clientHolding < guaranteedCount) return true;
    const ports = this.#ports;
    const share = ports.state()?.hasMemoryPressure
      ? Math.min(ports.heapBytes() / 2 / streamBytes, streamsMax)
      : streamsMax;
    if (total < share) return true;
    // Streams that stay open, as opposed to requests that only wait in the queue.
    const held = total - ports.queuedRequests();
    // Streams opened before the memory pressure may exceed any reserve, so the limit per connection ignores the total.
    return (
      held < share ||
      (ports.state()?.hasMemory !== false && clientHolding < share * reserveFraction * connectionFraction)
    );
  }

  /** A full share causes memory pressure by itself, so it is halved only when the member refuses writes. */
  get #freeBytes(): number {
    const shareBytes = this.#ports.connectionBytes() / (this.#ports.state()?.hasMemory === false ? 2 : 1);
    const ceilingBytes =
      this.#ports.clock.monotonicMs() < this.#ceiling.untilMs
        ? this.#ceiling.fraction * this.#ports.connectionBytes()
        : shareBytes;
    return Math.max(Math.min(shareBytes, ceilingBytes) - this.#established.bytes, 0);
  }

  #admitHandshake(entry: Entry, bytes: number): boolean {
    const handshaking = this.#handshaking;
    handshaking.delete(entry);
    const nowMs = this.#ports.clock.monotonicMs();
    const bytesMax = Math.max(this.#freeBytes + reserveBytesOf(this.#ports.connectionBytes()), handshaking.bytes);
    while (handshaking.bytes + bytes > bytesMax) {
      const largest = handshaking.largest();
      const [oldest] = largest;
      const clientHolding = handshaking.of(entry.client).size;
      const hasPriority =
        largest.size > clientHolding + 1 ||
        (entry.connection.isLocal && clientHolding < guaranteedCount && !oldest?.connection.isLocal);
      if (oldest === undefined || (!hasPriority && nowMs < oldest.sinceMs + handshakeGraceMs)) return false;
      this.#close(oldest);
    }
    entry.bytes = bytes;
    entry.sinceMs = nowMs;
    handshaking.add(entry);
    return true;
  }

  #admitToShare(entry: Entry): boolean {
    if (entry.bytes > this.#freeBytes) return false;
    this.#established.add(entry);
    if (this.#timer === undefined && this.#established.bytes > reserveBytesOf(0)) this.#checkLater({ hadMemory: true });
    return true;
  }

  #checkLater({ hadMemory }: { hadMemory: boolean }): void {
    const check = (): void => {
      const hasMemory = this.#ports.state()?.hasMemory !== false;
      this.#checkLater({ hadMemory: hasMemory });
      if (!hadMemory && !hasMemory) this.#shed();
    };
    this.#timer = this.#ports.clock.after(shedding.everyMs, check, "coarse");
  }

  /**
   * Closes connections of the largest clients. Connections grow with use and the limit can be lowered, so they could
   * otherwise block writes forever.
   */
  #shed(): void {
    const established = this.#established;
    const shareBytes = this.#ports.connectionBytes();
    const keptBytes = Math.max(established.bytes * (1 - shedding.fraction), shareBytes / 2);
    if (established.bytes <= keptBytes) return;
    this.#ceiling = { fraction: keptBytes / shareBytes, untilMs: this.#ports.clock.monotonicMs() + shedding.lastsMs };
    while (established.bytes > keptBytes) {
      const largest = [...established.largest()];
      for (const newest of largest.slice(-Math.ceil(largest.length * shedding.fraction)).reverse())
        if (established.bytes > keptBytes) this.#close(newest);
    }
  }

  /**
   * A client may hold as much of the reserve as is still free. Beyond that, it evicts a connection of the largest
   * client.
   */
  #admitToReserve(entry: Entry, { isPreferred }: { isPreferred: boolean }): boolean {
    const reserve = this.#reserve;
    const clientHolding = reserve.of(entry.client);
    if ((clientHolding.size + 1) * entry.bytes > reserveBytesOf(this.#ports.connectionBytes()) - reserve.bytes) {
      const largest = reserve.largest();
      const hasPriority =
        largest.size > clientHolding.size + 1 ||
        (isPreferred && clientHolding.size < guaranteedCount && largest !== clientHolding);
      if (!hasPriority) {
        const nowMs = this.#ports.clock.monotonicMs();
        if (nowMs < this.#replacedMs + replaceEveryMs) return false;
        this.#replacedMs = nowMs;
      }
      for (const bytesMax = Math.max(reserve.bytes - entry.bytes, 0); reserve.bytes > bytesMax;)
        this.#close(reserve.largest().values().next().value as Entry);
    }
    reserve.add(entry);
    return true;
  }

  #close(entry: Entry): void {
    this.#release(entry);
    entry.connection.close();
  }

  #release(entry: Entry): void {
    this.#handshaking.delete(entry);
    this.#reserve.delete(entry);
    this.#established.delete(entry);
    if (this.#established.bytes > 0) return;
    this.#timer?.cancel();
    this.#timer = undefined;
  }
}
