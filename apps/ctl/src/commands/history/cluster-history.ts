import { ClientError, rpcs } from "@quorate/client";
import {
  type KeyValue,
  type RangeResponse,
  RangeRequest_SortOrder as SortOrder,
  RangeRequest_SortTarget as SortTarget,
} from "@quorate/proto";
import type { Session } from "../../connection/session.js";
import type { ProcessIo } from "../../process-io.js";
import { readAuthors } from "./authors.js";
import { type Change, type Revisions, readChanges } from "./changes.js";
import { compactedChoiceFailure, type HistoryPoint, requireOneState } from "./history-point.js";
import type { KeyHistory, KeyState, Log, LogQuery } from "./key-history.js";
import type { KeySelection, SelectedRange } from "./key-selection.js";
import { RecentChanges, type Row, rowOfDeletion, rowOfPut } from "./log-rows.js";
import { newestKeys } from "./newest-keys.js";
import { PairReader } from "./pair-reader.js";
import { latin1 } from "./remembered-keys.js";
import { isTooLarge } from "./request-size.js";
import { compactedFailure, newestRevision, withArchiveAdvice } from "./revisions.js";
import { revisionsAt } from "./time-lookup.js";

/** The maximum number of keys in one range request. */
const pageKeys = 1_000n;

type Options = { readonly timeoutMs: number; readonly io: ProcessIo };

/** The history that the running cluster has kept since its last compaction. */
export class ClusterHistory implements KeyHistory {
  readonly #session: Session;
  readonly #selection: KeySelection;
  readonly #options: Options;

  constructor(session: Session, selection: KeySelection, options: Options) {
    this.#session = session;
    this.#selection = selection;
    this.#options = options;
  }

  /** A time resolves if the selected keys are the same in all revisions that may have been current then. */
  async revisionOf(point: HistoryPoint): Promise<bigint> {
    if (point.kind === "revision") return point.revision;
    const { min, max } = await revisionsAt(this.#session, point, this.#options);
    if (min === max) return min;
    try {
      const revisions = new Set<bigint>();
      for (const range of this.#selection.ranges) {
        for await (const { revision } of this.#changes(range, { first: min + 1n, last: max })) revisions.add(revision);
      }
      const changes = Array.from(BigInt64Array.from(revisions).sort(), (revision) => ({ revision }));
      await requireOneState(point, min, changes);
    } catch (error) {
      if (!(error instanceof ClientError) || error.code !== "etcd/compacted") throw error;
      const oldest = error.compactRevision;
      const isGone = oldest === undefined || oldest > max;
      throw withArchiveAdvice(isGone ? compactedFailure(max, oldest) : compactedChoiceFailure(point, oldest, max));
    }
    return max;
  }

  async stateAt(point: HistoryPoint | undefined): Promise<KeyState> {
    const wanted = point && (await this.revisionOf(point));
    const newest = await this.#newestRevision(wanted);
    const revision = wanted ?? newest;
    const reader = new PairReader(this.#session, this.#options.timeoutMs);
    return {
      revision,
      isLive: true,
      keys: (selection = this.#selection) => this.#keysAt(revision, selection),
      read: (keys) => reader.read(keys.map((key) => ({ key, revision }))),
    };
  }

  async readLog(query: LogQuery): Promise<Log> {
    const { first, limit } = query;
    const newest = await this.#newestRevision(query.isFirstFromTime ? undefined : first);
    const last = query.last === undefined || query.last > newest ? newest : query.last;
    const { compacted, changes } = await this.#collectChanges({ first, last }, limit);
    if (compacted > last) throw withArchiveAdvice(compactedFailure(last, compacted));
    let rows = changes;
    if (compacted > 0n && rows.length < limit)
      rows = rows.concat(await this.#lastChanges(compacted, limit - rows.length));
    const revisions = rows.map(({ revision }) => revision);
    const authors = await readAuthors(this.#session, revisions, this.#options.timeoutMs);
    return { compacted, rows: rows.map((row) => ({ ...row, author: authors.get(row.revision) })) };
  }

  /** Also fails if `revision` is compacted or does not exist yet. */
  #newestRevision(revision: bigint | undefined): Promise<bigint> {
    return newestRevision(this.#session, this.#selection, { revision, timeoutMs: this.#options.timeoutMs });
  }

  async *#keysAt(revision: bigint, selection: KeySelection): AsyncGenerator<KeyValue, undefined> {
    const { ranges, namespace } = selection;
    for (const { range } of ranges) {
      const request = { ...range, revision, limit: pageKeys, keysOnly: true };
      for (;;) {
        let response: RangeResponse;
        try {
          response = await this.#session.client.call(rpcs.range, request, { timeoutMs: this.#options.timeoutMs });
        } catch (error) {
          if (request.limit === 1n || !isTooLarge(error)) throw error;
          request.limit /= 2n;
          continue;
        }
        yield* namespace ? response.kvs.filter(({ key }) => namespace.includes(latin1(key))) : response.kvs;
        const last = response.kvs.at(-1);
        if (!response.more || last === undefined) break;
        request.key = Buffer.from(namespace?.next(latin1(last.key)) ?? `${latin1(last.key)}\0`, "latin1");
      }
    }
    return undefined;
  }

  /** Each range has its own watch, because the user may have no permission for the keys between them. */
  async *#changes(range: SelectedRange, revisions: Revisions): AsyncGenerator<Change, void> {
    for await (const change of readChanges(this.#session, range, revisions, this.#options.io)) {
      if (this.#selection.namespace?.includes(latin1(change.key)) ?? true) yield change;
    }
  }

  /** @returns the newest changes first, and the compaction revision if a compaction cut the history short, or else 0n. */
  async #collectChanges(wanted: { first: bigint | undefined; last: bigint }, limit: number) {
    const { last } = wanted;
    let changes: Row[] = [];
    let compacted = 0n;
    for (let first = wanted.first ?? 1n; first <= last; first = compacted + 1n) {
      let recent = new RecentChanges(limit);
      try {
        for (const range of this.#selection.ranges) {
          for await (const event of this.#changes(range, { first, last })) {
            const { key, revision } = event;
            recent.add(event.type === "delete" ? rowOfDeletion(key, revision) : await rowOfPut(key, event.entry));
          }
          changes = recent.newestFirst().concat(changes);
          changes = changes.sort((one, other) => Number(other.revision - one.revision)).slice(0, limit);
          recent = new RecentChanges(limit);
        }
        break;
      } catch (error) {
        if (!(error instanceof ClientError) || error.code !== "etcd/compacted") throw error;
        const { compactRevision } = error;
        if (wanted.first !== undefined || compactRevision === undefined || !recent.isEmpty || changes.length > 0) {
          throw withArchiveAdvice(compactedFailure(first, compactRevision));
        }
        compacted = compactRevision;
      }
    }
    return { changes, compacted };
  }

  /** Yields at least the `limit` keys that were modified last. The member finds them, unless they must be filtered. */
  async *#lastModified(revision: bigint, limit: number): AsyncGenerator<KeyValue, undefined> {
    if (this.#selection.namespace !== undefined) return yield* this.#keysAt(revision, this.#selection);
    const sort = { sortOrder: SortOrder.DESCEND, sortTarget: SortTarget.MOD };
    for (const { range } of this.#selection.ranges) {
      const request = { ...range, ...sort, revision, limit: BigInt(limit), keysOnly: true };
      yield* (await this.#session.call(rpcs.range, request, { timeoutMs: this.#options.timeoutMs })).kvs;
    }
    return undefined;
  }

  /** Reads the last change of each key that existed at the compaction revision, newest first. */
  async #lastChanges(revision: bigint, limit: number): Promise<Row[]> {
    const { timeoutMs } = this.#options;
    const keys = await newestKeys(this.#lastModified(revision, limit), limit);
    const rows: Row[] = [];
    for await (const pair of new PairReader(this.#session, timeoutMs).read(keys.map((key) => ({ key, revision })))) {
      rows.push(await rowOfPut(pair.key, pair));
    }
    return rows;
  }
}
