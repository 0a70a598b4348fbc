import type { WaitingSteps } from "@quorate/common";
import { assertNever } from "@quorate/common/internal";
import type { PartitionEdits } from "../backend/format/partitions.js";
import type { BackendJob } from "../backend/jobs.js";
import type { BackendKey } from "../backend/query/reader.js";
import type { WriteBuffer } from "../write-buffer/write-buffer.js";
import type { Memtable } from "../write-buffer/memtable.js";
import type { PrefixLedger } from "../jobs/prefix-ledger.js";
import type { Scheduler } from "../jobs/scheduler.js";
import type { BucketChange, Change, EntryId, KeyPut, Write } from "../mvcc.js";
import type { MvccError } from "../mvcc-error.js";
import type { ReadBounds } from "../read/range.js";
import type { ReadView } from "../read/read-view.js";
import { latin1FromBytes, spanAfter, type Latin1Span, latin1SpanOf } from "../record/key-range.js";
import { Overlay } from "../record/overlay.js";
import type { KeyState } from "../record/record.js";
import { type VersionHost, VersionWriter } from "./version-writer.js";
import type { TransactionOutcome } from "./write-transaction.js";

/** The parts of the store that a large transaction uses. The write buffer is empty for its whole duration. */
export interface LargeTransactionHost extends VersionHost {
  readonly writeBuffer: WriteBuffer;
  readonly view: ReadView;
  readonly bounds: ReadBounds;
  readonly prefixes: Pick<PrefixLedger, "add" | "discardStaged">;
  /** The database has committed. Makes the outcome visible. */
  finishLargeTransaction(outcome: TransactionOutcome, edits: readonly PartitionEdits[]): void;
}

/** Changes go to the database in parts of `partBytes`. `onPart` sees each part first. */
export type LargeTransactionOptions = Readonly<{ partBytes: number; onPart(changes: readonly Change[]): void }>;

/** A put of this transaction. `value` is "keep" while the key has the value that it had before the transaction. */
type OwnPut = KeyState & Pick<KeyPut, "key" | "value">;

/** The maximum number of keys that one step deletes, and the number of rows in the first read. */
const stepKeys = 512;
const initialRows = 8;
/** The most changes in one part. A part is announced to the watchers and encoded without yielding to other work. */
const partChangesMax = 4096;

/** Reads the keys to delete in the remainder of a span. `rows` is a hint of how many are needed. */
type ReadKeys = (rest: Latin1Span, rows: number) => Iterable<BackendKey>;

/**
 * Writes a transaction that is too large for memory. Its changes bypass the write buffer and go, part
 * by part, into one transaction of the database. Readers, copies and a restart see none of them
 * before that commits, and all of them afterwards.
 *
 * It cannot read its own parts, so it reads the state before it through an overlay of its writes.
 */
export class LargeTransaction {
  readonly #host: LargeTransactionHost;
  readonly #scheduler: Scheduler;
  readonly #entry: EntryId;
  readonly #options: LargeTransactionOptions;
  readonly #versions: VersionWriter;
  readonly #overlay = new Overlay<OwnPut>();
  readonly #deletedLeases = new Set<bigint>();
  readonly #bucketChanges: BucketChange[] = [];
  /** How each part has changed the stored key counts. Readers get these edits only at the commit. */
  readonly #edits: PartitionEdits[] = [];
  /** The changes that have not been sent to the store thread yet. */
  #part: Memtable;
  /** True while the store thread writes a part. The next part is prepared meanwhile. */
  #isWriting = false;
  #resume: (() => void) | undefined;
  #failure: Error | undefined;
  #isEnded = false;

  constructor(host: LargeTransactionHost, scheduler: Scheduler, entry: EntryId, options: LargeTransactionOptions) {
    this.#host = host;
    this.#scheduler = scheduler;
    this.#entry = entry;
    this.#options = options;
    this.#versions = new VersionWriter(host);
    this.#part = host.writeBuffer.detachedMemtable();
    host.prefixes.discardStaged();
    scheduler.reserve();
  }

  /**
   * @returns for each write, how many keys it has changed.
   * @throws MvccError; nothing has changed then.
   */
  *run(writes: readonly Write[]): WaitingSteps<number[]> {
    const counts: number[] = [];
    for (const write of writes) {
      const before = this.#versions.rowId;
      yield* this.#write(write);
      counts.push(this.#versions.rowId - before);
    }
    yield* this.#send({ isLast: true });
    yield* this.#awaitPart();
    return counts;
  }

  /** Releases the database for other jobs, and rolls back anything uncommitted. */
  end(): void {
    if (this.#isEnded) return;
    this.#isEnded = true;
    this.#resume = undefined;
    this.#scheduler.release({ job: { kind: "roll-back" }, done: () => {}, failed: () => {} });
  }

  /** The store cannot go on, or is being closed. */
  fail(error: Error): void {
    const resume = this.#resume;
    this.#failure = error;
    this.end();
    resume?.();
  }

  *#write(write: Write): WaitingSteps<void> {
    this.#throwIfFailed();
    const { backend } = this.#host.view;
    switch (write.kind) {
      case "put":
        this.#put(write);
        break;
      case "delete": {
        const span = latin1SpanOf(write.range);
        for (const { span: part, put } of this.#overlay.parts(span)) {
          if (put === undefined) yield* this.#deleteAll(part, (rest, rows) => backend.keys(rest, rows));
          else this.#delete(put.key, put);
          if (this.#isPartFull) yield* this.#send({ isLast: false });
        }
        this.#overlay.delete(span);
        break;
      }
      case "delete-leased":
        if (this.#deletedLeases.has(write.lease)) break;
        this.#deletedLeases.add(write.lease);
        yield* this.#deleteAll({ start: "", end: undefined }, ({ start }, rows) =>
          backend.leasedKeys(write.lease, start, rows),
        );
        break;
      case "next-revision":
        this.#versions.nextRevision();
        break;
      case "bucket":
        this.#bucketChanges.push(write);
        break;
      default:
        assertNever(write, "write");
    }
    if (this.#isPartFull) yield* this.#send({ isLast: false });
  }

  #put(put: KeyPut): void {
    const { view } = this.#host;
    const { key } = put;
    const text = latin1FromBytes(key);
    const own = this.#overlay.get(text);
    let { value } = put;
    let found: KeyState | undefined;
    if (own === "untouched") found = view.find(key);
    else if (own !== "deleted") {
      if (value === "keep") value = own.value;
      found = value === "keep" ? { ...own, record: view.get(key, undefined) } : own;
    }
    const written = this.#versions.put(this.#part, { key, value, lease: put.lease }, found);
    this.#part.append(written);
    const { rowId, revision, createRevision, version, lease } = written;
    this.#overlay.put(text, { rowId, revision, createRevision, version, lease, key, value });
  }

  #delete(key: Uint8Array | string, found: Pick<BackendKey, "rowId" | "createRevision">): void {
    this.#part.append(this.#versions.delete(this.#part, key, found));
  }

  /** Deletes the keys that `read` finds in what is left of a span. */
  *#deleteAll(span: Latin1Span, read: ReadKeys): WaitingSteps<void> {
    for (let [rest, rows] = [span, initialRows]; ;) {
      const before = this.#versions.rowId;
      const left = this.#deleteSome(rest, read(rest, rows));
      if (left === undefined) return;
      [rest, rows] = [left, this.#versions.rowId - before];
      if (this.#isPartFull) yield* this.#send({ isLast: false });
      else yield;
      this.#throwIfFailed();
    }
  }

  /** @returns what is left of the span. */
  #deleteSome(span: Latin1Span, keys: Iterable<BackendKey>): Latin1Span | undefined {
    for (const found of keys) {
      this.#delete(found.key, found);
      if (this.#part.versions.length % stepKeys === 0 || this.#isPartFull) return spanAfter(span, found.key);
    }
    return undefined;
  }

  get #isPartFull(): boolean {
    return this.#part.bytes >= this.#options.partBytes || this.#part.versions.length >= partChangesMax;
  }

  *#send({ isLast }: { isLast: boolean }): WaitingSteps<void> {
    yield* this.#awaitPart();
    const { writeBuffer, bounds } = this.#host;
    const { index, term } = this.#entry;
    const { lastRevision: revision, rowId: lastRowId } = this.#versions;
    const bucketChanges = isLast ? this.#bucketChanges : [];
    const compactedPlusOne = bounds.compacted === undefined ? 0 : bounds.compacted + 1;
    const state = { appliedIndex: index, appliedTerm: term, revision, compactedPlusOne, lastRowId };
    this.#options.onPart(this.#part.versions);
    this.#host.prefixes.add(this.#part.versions, { isStaged: true });
    const job: BackendJob = {
      kind: "flush",
      batches: [this.#part.encodeBatch()],
      bucketChanges,
      state,
      isPart: !isLast,
    };
    this.#part = writeBuffer.detachedMemtable();
    this.#isWriting = true;
    this.#scheduler.submit({
      job,
      done: ({ partitionEdits, batches = [] }) => {
        writeBuffer.recycleBatches(batches);
        this.#edits.push(partitionEdits as PartitionEdits);
        const outcome = { entry: this.#entry, revision, lastRowId, compact: undefined, bucketChanges, changes: [] };
        if (isLast) this.#host.finishLargeTransaction(outcome, this.#edits);
        this.#wake();
      },
      failed: (error: MvccError) => {
        this.#failure ??= error;
        this.#wake();
      },
    });
    // Watchers must be notified of the commit before anything else runs, so there is no yield after the last part.
    if (!isLast) yield;
    this.#throwIfFailed();
  }

  /** Waits until the database has the last part that was sent. */
  *#awaitPart(): WaitingSteps<void> {
    if (this.#isWriting && this.#failure === undefined) {
      yield (resume) => {
        this.#resume = resume;
      };
    }
    this.#throwIfFailed();
  }

  #wake(): void {
    const resume = this.#resume;
    this.#isWriting = false;
    this.#resume = undefined;
    resume?.();
  }

  #throwIfFailed(): void {
    if (this.#failure !== undefined) throw this.#failure;
  }
}
