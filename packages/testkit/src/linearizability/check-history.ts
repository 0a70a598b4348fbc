import type { History, HistoryFault, KeyEvent, HistoryRevision, HistoryRule, Operation } from "./history.js";
import { hasWritten, isSameEvent, isSameList, isSameResult, KeySpace } from "./key-space.js";

type CompletedOperation = Operation & { outcome: Extract<Operation["outcome"], { kind: "done" }> };

const isDone = (operation: Operation): operation is CompletedOperation => operation.outcome.kind === "done";

/**
 * Checks that a history is strictly serializable. In general that needs a search through all orders (Wing and Gong;
 * Lowe). Here every response carries the store's revision, so the order of the writes is known, and four conditions
 * remain:
 * 1. Each revision results from applying exactly one operation to the previous state: an acknowledged request, a
 *    request with an unknown outcome, or a lease expiry.
 * 2. Each response matches the state at its revision.
 * 3. A request sees at least every revision that any client had observed before it began, and a write comes later.
 * 4. No client observes a revision before the request that created it began.
 *
 * These hold if and only if a valid order exists: the writes by revision, and each read after the revision that it saw.
 * The running time is O(operations + unacknowledged revisions × unknown outcomes).
 * @returns the violations in the order in which they were found, or none for a valid history.
 * @see Herlihy and Wing, Linearizability, 1990; Lowe, Testing for Linearizability, 2017.
 */
export function checkHistory(history: History): HistoryFault[] {
  return new HistoryCheck(history).run();
}

class HistoryCheck {
  readonly #history: History;
  /** The revision of the empty store. */
  readonly #base: number;
  readonly #violations: HistoryFault[] = [];
  readonly #done: readonly CompletedOperation[];
  /** The operations whose outcome the client never learned. They may or may not have taken effect. */
  readonly #unknown: Operation[];
  /** The operations that changed nothing, by the revision that they read. */
  readonly #readers = new Map<number, CompletedOperation[]>();
  /** The operations that may have written, by the revision in their response. */
  readonly #writers = new Map<number, CompletedOperation[]>();
  /** When each revision was first seen. */
  readonly #seenAt: number[];
  /** The model of the store, as of the revision that is being checked. */
  readonly #space = new KeySpace();

  constructor(history: History) {
    this.#history = history;
    this.#base = history.base ?? 1;
    this.#done = history.operations.filter(isDone);
    this.#unknown = history.operations.filter(({ outcome }) => outcome.kind === "unknown");
    for (const operation of this.#done) {
      const { revision, result } = operation.outcome;
      const isWriter = hasWritten(result);
      if (isWriter !== false) addTo(this.#writers, revision, operation);
      if (isWriter === false) addTo(this.#readers, operation.revisionAsked ?? revision, operation);
    }
    this.#seenAt = this.#findFirstObservations();
  }

  run(): HistoryFault[] {
    this.#checkReaders(this.#base);
    let expected = this.#base + 1;
    for (const revision of this.#history.revisions) {
      if (revision.revision !== expected) this.#add("gap", revision.revision, undefined, `${expected} is missing`);
      expected = revision.revision + 1;
      this.#checkWriter(revision);
      for (const event of revision.events) this.#space.apply(event, revision.revision);
      this.#checkReaders(revision.revision);
    }
    for (const [revision, operations] of [...this.#writers, ...this.#readers]) {
      if (revision >= this.#base && revision < expected) continue;
      for (const { id } of operations) this.#add("lost-write", revision, id, "the revision does not exist");
    }
    this.#checkRecency();
    return this.#violations;
  }

  #checkWriter(recorded: HistoryRevision): void {
    const { revision } = recorded;
    const candidates: CompletedOperation[] = [];
    for (const operation of this.#writers.get(revision) ?? []) {
      const { events, result } = this.#space.evaluate(operation.request, revision);
      const hasSameEvents = isSameList(events, recorded.events, isSameEvent);
      if (hasSameEvents) {
        candidates.push(operation);
        if (!isSameResult(result, operation.outcome.result)) this.#addWrongResult(operation, result);
      } else if (operation.request.kind === "revoke") {
        // The lease had no keys, so the revocation changed nothing and counts as a read of this revision.
        addTo(this.#readers, revision, operation);
      } else {
        this.#add(
          "lost-write",
          revision,
          operation.id,
          `it asked for ${show(events)}, there is ${show(recorded.events)}`,
        );
      }
    }
    const [writer, second] = this.#withoutNoOpRevokes(candidates, revision);
    if (second !== undefined) {
      this.#add("made-twice", revision, second.id, `also claimed by operation ${writer?.id}`);
    }
    if (writer !== undefined) this.#checkNotEarly(writer, revision);
    else this.#checkUnacknowledged(recorded);
  }

  /**
   * Revoking a lease without keys, or a second time, changes nothing. Keeps at most one revocation as the revision's
   * writer, and treats the others as reads.
   */
  #withoutNoOpRevokes(candidates: readonly CompletedOperation[], revision: number): CompletedOperation[] {
    const isRevoke = ({ request }: CompletedOperation): boolean => request.kind === "revoke";
    const firstBegun = candidates.toSorted((a, b) => a.beganAt - b.beganAt);
    const isInTime = ({ beganAt }: CompletedOperation): boolean => beganAt < this.#firstSeen(revision);
    const writer = firstBegun.find((candidate) => !isRevoke(candidate)) ?? firstBegun.find(isInTime);
    for (const candidate of candidates)
      if (candidate !== writer && isRevoke(candidate)) addTo(this.#readers, revision, candidate);
    return firstBegun.filter((candidate) => candidate === writer || !isRevoke(candidate));
  }

  /**
   * Checks a revision that no acknowledged request wrote. A request with an unknown outcome or a lease expiry must
   * explain it.
   */
  #checkUnacknowledged(recorded: HistoryRevision): void {
    const { revision } = recorded;
    // A request that matches the revision, but began only after the revision had been observed.
    let early: Operation | undefined;
    for (const [at, operation] of this.#unknown.entries()) {
      const { events } = this.#space.evaluate(operation.request, revision);
      if (events.length === 0 || !isSameList(events, recorded.events, isSameEvent)) continue;
      if (operation.beganAt >= this.#firstSeen(revision)) {
        early = operation;
        continue;
      }
      // A put is identified by its value and explains only one revision. Deletes are interchangeable, so they stay
      // candidates.
      if (recorded.events.some((event) => event.kind === "put")) this.#unknown.splice(at, 1);
      return;
    }
    if (this.#isLeaseExpiry(recorded)) return;
    if (early !== undefined) this.#checkNotEarly(early, revision);
    else this.#add("unexplained", revision, undefined, `nobody asked for ${show(recorded.events)}`);
  }

  #isLeaseExpiry({ events }: HistoryRevision): boolean {
    const [first] = events;
    const lease = first === undefined ? 0n : (this.#space.get(first.key)?.lease ?? 0n);
    if (lease === 0n) return false;
    // The events that the expiry of that lease would cause.
    const ends = this.#space.attached(lease).map(({ key }): KeyEvent => ({ kind: "delete", key }));
    return isSameList(events, ends, isSameEvent);
  }

  #checkReaders(revision: number): void {
    for (const operation of this.#readers.get(revision) ?? []) {
      const { events, result } = this.#space.evaluate(operation.request, revision + 1);
      if (events.length > 0) this.#add("lost-write", revision, operation.id, `${show(events)} is not there`);
      else if (!isSameResult(result, operation.outcome.result)) this.#addWrongResult(operation, result);
    }
  }

  /** Checks real-time order: replays all starts and ends by time, tracking the highest revision observed so far. */
  #checkRecency(): void {
    type Moment = Readonly<{ at: number; run: () => void }>;
    const moments: Moment[] = [];
    const minRevisions = new Map<number, number>();
    let highest = this.#base;
    const see = (revision: number): void => {
      highest = Math.max(highest, revision);
    };
    for (const operation of this.#done) {
      const { endedAt, revision } = operation.outcome;
      moments.push({ at: operation.beganAt, run: () => minRevisions.set(operation.id, highest) });
      moments.push({ at: endedAt, run: () => see(revision) });
    }
    // Sightings are revisions that a client observed elsewhere, such as in a watch event.
    for (const { at, revision } of this.#history.sightings ?? []) moments.push({ at, run: () => see(revision) });
    moments.sort((a, b) => a.at - b.at);
    for (const { run } of moments) run();
    for (const operation of this.#done) {
      if (operation.isSerializable === true) continue;
      const minRevision = minRevisions.get(operation.id) as number;
      const { revision, result } = operation.outcome;
      const isNew = hasWritten(result) === true ? revision > minRevision : revision >= minRevision;
      if (!isNew) this.#add("stale", revision, operation.id, `revision ${minRevision} had been seen when it was asked`);
    }
  }

  #checkNotEarly(writer: Operation, revision: number): void {
    const seenAt = this.#firstSeen(revision);
    if (seenAt > writer.beganAt) return;
    this.#add("early", revision, writer.id, `seen at ${seenAt}, asked for at ${writer.beganAt}`);
  }

  #firstSeen(revision: number): number {
    return this.#seenAt[revision - this.#base] ?? Number.POSITIVE_INFINITY;
  }

  /** @returns for each revision from the base on, the time at which a client first observed it or a later one. */
  #findFirstObservations(): number[] {
    const count = this.#history.revisions.length + 1;
    const seenAt = new Array<number>(count).fill(Number.POSITIVE_INFINITY);
    const see = (revision: number, at: number): void => {
      const position = Math.min(revision - this.#base, count - 1);
      if (position >= 0) seenAt[position] = Math.min(seenAt[position] as number, at);
    };
    for (const { outcome } of this.#done) see(outcome.revision, outcome.endedAt);
    for (const { revision, at } of this.#history.sightings ?? []) see(revision, at);
    for (let position = count - 2; position >= 0; position--) {
      seenAt[position] = Math.min(seenAt[position] as number, seenAt[position + 1] as number);
    }
    return seenAt;
  }

  #addWrongResult(operation: CompletedOperation, expected: unknown): void {
    const { revision, result } = operation.outcome;
    this.#add("wrong-answer", revision, operation.id, `answered ${show(result)}, the state says ${show(expected)}`);
  }

  #add(rule: HistoryRule, revision: number, operation: number | undefined, text: string): void {
    this.#violations.push({ rule, revision, operation, text });
  }
}

function addTo(lists: Map<number, CompletedOperation[]>, revision: number, operation: CompletedOperation): void {
  lists.getOrInsertComputed(revision, () => []).push(operation);
}

function show(value: unknown): string {
  return JSON.stringify(value, (_, inner: unknown) => (typeof inner === "bigint" ? inner.toString() : inner));
}
