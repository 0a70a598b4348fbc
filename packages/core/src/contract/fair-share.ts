// Limits the memory that clients hold, such as watchers and leases, without letting one client lock out the others.
// Each resource has a share of the member's memory budget, which any client may use up. Beyond the share there is a
// small reserve, in which the client that holds the most is rejected first.

/** The size of a reserve, as a fraction of its share. */
export const reserveFraction = 1 / 8;
/** A connection may use this fraction of what is left of the reserve for its client. */
export const connectionFraction = 1 / 32;

/** The client, and its connection, to which memory is charged. */
export type Holder = Readonly<{ client: string; connection: Readonly<{ id: number }> }>;

/**
 * Gives each client and connection only a part of the remaining reserve, so that one which leaks is rejected while
 * others are served.
 */
export class Reserve {
  #bytes = 0;
  readonly #byClient = new Map<string, number>();
  readonly #byConnection = new Map<string, number>();

  /** @param shareBytes the current size of the share that this reserve belongs to. */
  acquire(holder: Holder, bytes: number, shareBytes: number): boolean {
    const remainingForClient = shareBytes * reserveFraction - this.#bytes - (this.#byClient.get(holder.client) ?? 0);
    if (bytes > remainingForClient - (this.#byConnection.get(connectionKey(holder)) ?? 0) / connectionFraction)
      return false;
    this.#count(holder, bytes);
    return true;
  }

  release(holder: Holder, bytes: number): void {
    this.#count(holder, -bytes);
  }

  #count(holder: Holder, bytes: number): void {
    this.#bytes += bytes;
    addTo(this.#byClient, holder.client, bytes);
    addTo(this.#byConnection, connectionKey(holder), bytes);
  }
}

export type Allocation = Readonly<{ bytes: number; isFromReserve: boolean }>;

type Bounds = Readonly<{
  shareBytes(): number | undefined;
  /** Whether the process is short of memory. */
  hasPressure(): boolean;
  /** The most items in the share, whatever their size. */
  countMax: number;
  /** The minimum size of one item. */
  itemBytes: number;
}>;

/** A share, halved under memory pressure, with its reserve. */
export class FairShare {
  readonly #bounds: Bounds;
  readonly #reserve = new Reserve();
  #count = 0;
  #bytes = 0;

  constructor(bounds: Bounds) {
    this.#bounds = bounds;
  }

  /** @returns undefined when the item is rejected. */
  acquire(holder: Holder, bytes: number): Allocation | undefined {
    const { countMax, itemBytes, hasPressure } = this.#bounds;
    const shareBytes = this.#bounds.shareBytes() ?? Number.POSITIVE_INFINITY;
    const isFromReserve = this.#bytes >= (hasPressure() ? shareBytes / 2 : shareBytes) || this.#count >= countMax;
    if (!isFromReserve) {
      this.#bytes += bytes;
      this.#count++;
    } else if (!this.#reserve.acquire(holder, bytes, Math.min(shareBytes, countMax * itemBytes))) return undefined;
    return { bytes, isFromReserve };
  }

  release(holder: Holder, { bytes, isFromReserve }: Allocation): void {
    if (isFromReserve) return this.#reserve.release(holder, bytes);
    this.#bytes -= bytes;
    this.#count--;
  }
}

function connectionKey({ connection, client }: Holder): string {
  return `${connection.id} ${client}`;
}

function addTo(totals: Map<string, number>, key: string, bytes: number): void {
  const total = (totals.get(key) ?? 0) + bytes;
  if (total === 0) totals.delete(key);
  else totals.set(key, total);
}
