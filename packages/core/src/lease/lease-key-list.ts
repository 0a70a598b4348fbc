import type { LeaseId } from "@quorate/common";
import type { Change, Committed, Mvcc } from "@quorate/mvcc";
import { KeyValue, LeaseTimeToLiveResponse } from "@quorate/proto";
import { MessageBuilder } from "@quorate/state-machine";

/** The keys from `start` up to the next page's, encoded as in a `LeaseTimeToLiveResponse`. */
type Page = Readonly<{ start: Uint8Array; encoded: Buffer }>;

const keysField = 5;
/** A page ends with the key that reaches this size. A change encodes its page again. */
const pageBytes = 1024;
/** Reading a key counts as this many bytes, beside its length, against the size of a step. */
const keyCostBytes = 512;

/**
 * The keys of one lease, read in steps between which other work runs. The store's index of leases has no history, so
 * commits between two steps are applied to the part that has been read. The complete list is therefore exact at the
 * store's current revision.
 */
export class LeaseKeyList {
  readonly lease: LeaseId;
  /** The encoded size of the keys that have been read. */
  bytes = 0;
  readonly #mvcc: Pick<Mvcc, "revision" | "leasedKeys">;
  #pages: Page[] = [];
  /** The first key that has not been read; undefined at the end. */
  #next: Uint8Array | undefined;
  /** The store's revision at which the pages are exact. */
  #revision = -1;

  constructor(mvcc: Pick<Mvcc, "revision" | "leasedKeys">, lease: LeaseId) {
    this.#mvcc = mvcc;
    this.lease = lease;
  }

  /** The encoded `keys` fields of the response. */
  get encoded(): Uint8Array[] {
    return this.#pages.map(({ encoded }) => encoded);
  }

  /** Reads the next keys, or restarts if it has missed a revision. @returns true once the list is complete. */
  step(stepBytes: number): boolean {
    if (this.#revision !== this.#mvcc.revision) {
      this.#revision = this.#mvcc.revision;
      this.#pages = [];
      this.#next = new Uint8Array(0);
      this.bytes = 0;
    }
    const start = this.#next;
    if (start === undefined) return true;
    const keys: Uint8Array[] = [];
    let next: Uint8Array | undefined;
    let spent = 0;
    for (const key of this.#mvcc.leasedKeys(this.lease, start)) {
      if (spent >= stepBytes) {
        next = new Uint8Array(key);
        break;
      }
      keys.push(key);
      spent += keyCostBytes + key.length;
    }
    this.#pages.push(...this.#encode(start, keys));
    this.#next = next;
    return next === undefined;
  }

  /**
   * Applies a commit to the pages that have been read. After a missed revision it does nothing, and `step` restarts.
   */
  committed({ revision, changes }: Committed): void {
    if (changes[0]?.revision !== this.#revision + 1) return;
    this.#revision = revision;
    const byPage = new Map<number, Change[]>();
    for (const change of changes) {
      if (this.#next !== undefined && Buffer.compare(change.key, this.#next) >= 0) continue;
      const index = this.#pageOf(change.key);
      const known = byPage.get(index);
      if (known !== undefined) known.push(change);
      else if (this.#pages[index]?.encoded.includes(change.key as Buffer) || this.#attaches(change))
        byPage.set(index, [change]);
    }
    // From the end, because a page may be split.
    for (const [index, inPage] of [...byPage].sort(([one], [other]) => other - one)) this.#update(index, inPage);
  }

  #update(index: number, changes: readonly Change[]): void {
    const { start, encoded } = this.#pages[index] as Page;
    const keys = new Set(
      LeaseTimeToLiveResponse.decode(encoded).keys.map((key) => Buffer.from(key).toString("latin1")),
    );
    for (const change of changes) {
      if (this.#attaches(change)) keys.add(change.keyLatin1);
      else keys.delete(change.keyLatin1);
    }
    this.bytes -= encoded.length;
    const sorted = [...keys].sort().map((key) => Buffer.from(key, "latin1"));
    this.#pages.splice(index, 1, ...this.#encode(start, sorted));
  }

  /** Whether the change attaches its key to this lease. */
  #attaches(change: Change): boolean {
    return change.kind === "put" && KeyValue.decode(change.record).lease === this.lease;
  }

  #pageOf(key: Uint8Array): number {
    let [low, high] = [0, this.#pages.length - 1];
    while (low < high) {
      const middle = (low + high + 1) >> 1;
      if (Buffer.compare((this.#pages[middle] as Page).start, key) <= 0) low = middle;
      else high = middle - 1;
    }
    return low;
  }

  /** Encodes at least one page. Each has its own buffer, since a slice of a pool would keep the whole pool alive. */
  #encode(first: Uint8Array, keys: readonly Uint8Array[]): Page[] {
    const pages: Page[] = [];
    const message = new MessageBuilder();
    let start = first;
    const endPage = (): void => {
      this.bytes += message.length;
      pages.push({ start, encoded: Buffer.from(new Uint8Array(message.take()).buffer) });
    };
    for (const key of keys) {
      if (message.length >= pageBytes) {
        endPage();
        start = new Uint8Array(key);
      }
      message.bytes(keysField, key);
    }
    endPage();
    return pages;
  }
}
