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
import { readChanges } from "./changes.js";
import { compactedChoiceFailure, type HistoryPoint, requireOneState } from "./history-point.js";
import type { KeyHistory, KeyState, Log, LogQuery } from "./key-history.js";
import type { KeySelection } from "./key-selection.js";
import { RecentChanges, type Row, rowOfDeletion, rowOfPut } from "./log-rows.js";
import { PairReader } from "./pair-reader.js";
import { isTooLarge } from "./request-size.js";
import { compactedFailure, newestRevision } from "./revisions.js";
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
    const changes = readChanges(this.#session, this.#selection, { first: min + 1n, last: max }, this.#options.io);
    try {
      await requireOneState(point, min, changes);
    } catch (error) {
      if (!(error instanceof ClientError) || error.code !== "etcd/compacted") throw error;
      const oldest = error.compactRevision;
      throw oldest === undefined || oldest > max
        ? compactedFailure(max, oldest)
        : compactedChoiceFailure(point, oldest, max);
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
      keys: () => this.#keysAt(revision),
      read: (keys) => reader.read(keys.map((key) => ({ key, revision }))),
    };
  }

  async readLog(query: LogQuery): Promise<Log> {
    const { first, limit } = query;
    const newest = await this.#newestRevision(query.isFirstFromTime ? undefined : first);
    const last = query.last === undefined || query.last > newest ? newest : query.last;
    const recent = new RecentChanges(limit);
    const compacted = await this.#collectChanges(recent, { first, last });
    if (compacted > last) throw compactedFailure(last, compacted);
    let rows = recent.newestFirst();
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

  async *#keysAt(revision: bigint): AsyncGenerator<KeyValue, undefined> {
    const request = { ...this.#selection.range, revision, limit: pageKeys, keysOnly: true };
    for (;;) {
      let response: RangeResponse;
      try {
        response = await this.#session.client.call(rpcs.range, request, { timeoutMs: this.#options.timeoutMs });
      } catch (error) {
        if (request.limit === 1n || !isTooLarge(error)) throw error;
        request.limit /= 2n;
        continue;
      }
      yield* response.kvs;
      const last = response.kvs.at(-1);
      if (!response.more || last === undefined) return undefined;
      request.key = Buffer.concat([last.key, Buffer.of(0)]);
    }
  }

  /** @returns the compaction revision if a compaction cut the history short, or else 0n. */
  async #collectChanges(recent: RecentChanges, wanted: { first: bigint | undefined; last: bigint }): Promise<bigint> {
    const { last } = wanted;
    let compacted = 0n;
    for (let first = wanted.first ?? 1n; first <= last; first = compacted + 1n) {
      try {
        for await (const event of readChanges(this.#session, this.#selection, { first, last }, this.#options.io)) {
          const { key, revision } = event;
          recent.add(event.type === "delete" ? rowOfDeletion(key, revision) : await rowOfPut(key, event.entry));
        }
        return compacted;
      } catch (error) {
        if (!(error instanceof ClientError) || error.code !== "etcd/compacted") throw error;
        const { compactRevision } = error;
        if (wanted.first !== undefined || compactRevision === undefined || !recent.isEmpty) {
          throw compactedFailure(first, compactRevision);
        }
        compacted = compactRevision;
      }
    }
    return compacted;
  }

  /** Reads the last change of each key that existed at the compaction revision, newest first. */
  async #lastChanges(revision: bigint, limit: number): Promise<Row[]> {
    const { timeoutMs } = this.#options;
    const sort = { sortOrder: SortOrder.DESCEND, sortTarget: SortTarget.MOD };
    const request = { ...this.#selection.range, ...sort, revision, limit: BigInt(limit), keysOnly: true };
    const { kvs } = await this.#session.call(rpcs.range, request, { timeoutMs });
    const rows: Row[] = [];
    for await (const pair of new PairReader(this.#session, timeoutMs).read(kvs.map(({ key }) => ({ key, revision })))) {
      rows.push(await rowOfPut(pair.key, pair));
    }
    return rows;
  }
}
