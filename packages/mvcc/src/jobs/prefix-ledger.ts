import type { Logger } from "@quorate/common";
import { parseJsonText, prefixEnd } from "@quorate/common/internal";
import type { BucketChange, Mvcc } from "../mvcc.js";
import type { FileOwner } from "../owner/file-owner.js";
import { bytesFromLatin1, keyRangeFromWire } from "../record/key-range.js";
import { PrefixIndex } from "../record/prefix-index.js";
import { keyEndOf, keyStartOf } from "../record/record.js";
import { type PrefixQuery, addRecord, addSums, type SpaceSums } from "../record/space-sums.js";
import { type Buckets, ledgerBucket } from "../write-buffer/buckets.js";
import type { BufferedVersion } from "../write-buffer/memtable.js";
import type { Scheduler } from "./scheduler.js";

type Account = SpaceSums & {
  /** False while the sums are an estimate: the last saved ones or zero, plus the writes since. */
  isMeasured: boolean;
  /** Counted at the first use, and kept up to date from then on. */
  keys: number | undefined;
};

/** The saved ledger, which is exact only for a file with these two revisions. */
type Saved = Readonly<{
  revision: number;
  compacted: number;
  accounts: readonly (readonly [prefix: string, dataBytes: number, chargedBytes: number, isMeasured: boolean])[];
}>;

type Parts = Readonly<{
  store: Pick<Mvcc, "revision" | "compactedRevision" | "count" | "flush"> & Readonly<{ lastRowId: number }>;
  buckets: Buckets;
  /** `finished` is the last compaction whose rows are gone. */
  compactions: Readonly<{ finished: number | undefined }>;
  owner: Pick<FileOwner, "hold">;
  scheduler: Pick<Scheduler, "after">;
  scan(query: PrefixQuery): Promise<readonly SpaceSums[]>;
  /** Makes a flush happen soon, even if the write buffer is empty. */
  requestFlush(): void;
  isOpen(): boolean;
  logger: Logger;
}>;

const savedKey = "sums";
const retryMs = 30_000;

/**
 * Keeps the space and the keys of some key prefixes, which are latin1 strings.
 *
 * A commit adds its changes. Before a compaction removes rows, the store thread sums them, and they are subtracted once
 * they are gone. Every flush saves the sums in the file, so the whole history is read only for a new prefix, or when the
 * saved sums are outdated: after a crash during a compaction, or after another program has written the file.
 */
export class PrefixLedger {
  readonly #parts: Parts;
  #accounts = new Map<string, Account>();
  #index: PrefixIndex<Account>;
  /** What the large transaction in progress will add at its commit. */
  readonly #staged = new Map<Account, SpaceSums & { keys: number }>();
  /** The last compaction whose rows have been subtracted. */
  #compacted: number;
  /** Until `track` is called nothing is scanned, because an offline tool has no use for the sums. */
  #isActive = false;
  #hasSavedRow: boolean;
  /** Set while the sums are being updated. It ends the hold that keeps later compactions from removing rows. */
  #release: (() => void) | undefined;
  #onCompactionFinished: (() => void) | undefined;

  constructor(parts: Parts) {
    this.#parts = parts;
    const { store, buckets, compactions } = parts;
    this.#compacted = store.compactedRevision ?? 0;
    const row = buckets.get(ledgerBucket).get(savedKey);
    this.#hasSavedRow = row !== undefined;
    const saved = row && (parseJsonText(Buffer.from(row).toString()) as Saved);
    const isCurrent =
      saved?.revision === store.revision &&
      saved.compacted === this.#compacted &&
      compactions.finished === store.compactedRevision;
    for (const [prefix, dataBytes, chargedBytes, isMeasured] of saved?.accounts ?? []) {
      this.#accounts.set(prefix, { dataBytes, chargedBytes, isMeasured: isMeasured && isCurrent, keys: undefined });
    }
    this.#index = new PrefixIndex(this.#accounts);
  }

  /** Replaces the set of prefixes. New ones are measured in the background. */
  track(prefixes: Iterable<string>): void {
    const fresh = (): Account => ({ dataBytes: 0, chargedBytes: 0, isMeasured: false, keys: undefined });
    this.#accounts = new Map(Array.from(prefixes, (prefix) => [prefix, this.#accounts.get(prefix) ?? fresh()]));
    this.#index = new PrefixIndex(this.#accounts);
    this.#isActive = true;
    this.#update();
  }

  /** The space of a tracked prefix. The object follows later changes. */
  spaceOf(prefix: string): Readonly<Account> {
    return this.#accounts.get(prefix) as Account;
  }

  /** The live keys of a tracked prefix, which are always exact. @throws MvccError "mvcc/corrupt". */
  keysOf(prefix: string): number {
    const account = this.#accounts.get(prefix) as Account;
    if (account.keys === undefined) {
      const start = bytesFromLatin1(prefix);
      account.keys = this.#parts.store.count(keyRangeFromWire(start, prefixEnd(start)));
    }
    return account.keys;
  }

  /** Counts changes, and returns at once without prefixes. @param isStaged they count only from `commitStaged` on. */
  add(changes: readonly BufferedVersion[], { isStaged }: Readonly<{ isStaged: boolean }>): void {
    if (this.#accounts.size === 0) return;
    for (const change of changes) {
      const { memory, start } = change;
      const keyStart = keyStartOf(memory, start);
      const keyEnd = keyEndOf(memory, start);
      for (let node = this.#index.find(memory, keyStart, keyEnd); node !== undefined; node = node.parent) {
        const sums = isStaged ? this.#staged.getOrInsertComputed(node.value, nothingStaged) : node.value;
        addRecord(sums, change.kind === "put", keyEnd - keyStart, change.valueBytes);
        if (sums.keys !== undefined) sums.keys += change.countDelta;
      }
    }
  }

  discardStaged(): void {
    this.#staged.clear();
  }

  commitStaged(): void {
    for (const [account, staged] of this.#staged) {
      addSums(account, staged, 1);
      if (account.keys !== undefined) account.keys += staged.keys;
    }
    this.discardStaged();
    if (this.#accounts.size > 0) this.#parts.requestFlush();
  }

  /** Must be called before the compaction is flushed, because its rows may be removed from then on. */
  onCompactionApplied(): void {
    if (this.#release === undefined && (!this.#isActive || this.#accounts.size === 0)) this.#forget();
    else this.#update();
  }

  onCompactionFinished(): void {
    this.#onCompactionFinished?.();
  }

  /** The change of the saved row that a flush includes. */
  save(): BucketChange[] {
    if (this.#accounts.size === 0 && !this.#hasSavedRow) return [];
    const saved: Saved = {
      revision: this.#parts.store.revision,
      compacted: this.#compacted,
      accounts: Array.from(this.#accounts, ([prefix, one]) => [
        prefix,
        one.dataBytes,
        one.chargedBytes,
        one.isMeasured,
      ]),
    };
    this.#hasSavedRow = this.#accounts.size > 0;
    const value = this.#hasSavedRow ? new TextEncoder().encode(JSON.stringify(saved)) : undefined;
    return [{ bucket: ledgerBucket, key: savedKey, value }];
  }

  /** Gives up the compactions that have not been subtracted, so all sums must be measured again. */
  #forget(): void {
    for (const account of this.#accounts.values()) account.isMeasured = false;
    this.#compacted = this.#parts.store.compactedRevision ?? 0;
  }

  get #isOutdated(): boolean {
    const isCompacted = this.#compacted === (this.#parts.store.compactedRevision ?? 0);
    return !isCompacted || this.#accounts.values().some(({ isMeasured }) => !isMeasured);
  }

  #update(): void {
    if (this.#release !== undefined || !this.#isOutdated) return;
    this.#hold(this.#compacted);
    void this.#catchUp();
  }

  async #catchUp(): Promise<void> {
    const { requestFlush, isOpen, logger, scheduler } = this.#parts;
    try {
      // The caller is in the middle of a commit, or of an entry.
      await Promise.resolve();
      while (this.#isOutdated) {
        await this.#subtractCompacted();
        await this.#measureNew();
        requestFlush();
      }
    } catch (error) {
      // The hold must end, because a compaction may be what frees a full disk or removes a corrupt row.
      this.#forget();
      if (!isOpen()) return;
      logger.warn("failed to measure the space of prefixes; trying again later", { error: (error as Error).message });
      scheduler.after(retryMs, () => this.#update());
    } finally {
      this.#release?.();
      this.#release = undefined;
    }
  }

  async #subtractCompacted(): Promise<void> {
    const [from, to] = [this.#compacted, this.#parts.store.compactedRevision ?? 0];
    const accounts = from === to ? [] : [...this.#accounts].filter(([, { isMeasured }]) => isMeasured);
    const removed = await this.#scan(accounts, { from, to });
    this.#hold(to);
    while ((this.#parts.compactions.finished ?? 0) < to) {
      await new Promise<void>((resolve) => {
        this.#onCompactionFinished = resolve;
      });
    }
    for (const [at, [, account]] of accounts.entries()) addSums(account, removed[at] as SpaceSums, -1);
    this.#compacted = to;
  }

  /** Replaces the estimates with the sums of the present rows. Writes go on, and are added to either. */
  async #measureNew(): Promise<void> {
    const accounts = [...this.#accounts].filter(([, { isMeasured }]) => !isMeasured);
    const estimates = accounts.map(([, account]) => ({ ...account }));
    const measured = await this.#scan(accounts, { lastRowId: this.#parts.store.lastRowId });
    for (const [at, [, account]] of accounts.entries()) {
      addSums(account, estimates[at] as SpaceSums, -1);
      addSums(account, measured[at] as SpaceSums, 1);
      account.isMeasured = true;
    }
  }

  async #scan(
    accounts: readonly (readonly [string, Account])[],
    rows: Readonly<{ lastRowId: number } | { from: number; to: number }>,
  ): Promise<readonly SpaceSums[]> {
    if (accounts.length === 0) return [];
    await this.#parts.store.flush();
    return this.#parts.scan({ prefixes: accounts.map(([prefix]) => prefix), ...rows });
  }

  #hold(revision: number): void {
    const previous = this.#release;
    this.#release = this.#parts.owner.hold({ kind: "reader", revision });
    previous?.();
  }
}

const nothingStaged = () => ({ dataBytes: 0, chargedBytes: 0, keys: 0 });
