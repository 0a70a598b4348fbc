import { type Attributes, ROOT_CONTEXT, SpanStatusCode, trace } from "@opentelemetry/api";
import type { SpanContext, Steps, Tracer } from "@quorate/common";
import type { Span } from "@quorate/common/internal";
import type {
  Committed,
  EntryId,
  LargeCommit,
  Mvcc,
  RangeCursor,
  RangeQuery,
  RangeResult,
  RangeTotals,
} from "../mvcc.js";
import { MvccError } from "../mvcc-error.js";
import type { TracedRange } from "../read/snapshot.js";

/** The span of an open write transaction. */
export interface TransactionSpan {
  readonly parent: SpanContext;
  /** @param committed undefined when it was aborted. */
  end(committed: Committed | LargeCommit | undefined): void;
}

/** Spans of reads and writes in the trace of the request that they serve. They carry no keys or values. */
export class RequestSpans {
  readonly #tracer: Tracer;

  constructor(tracer: Tracer) {
    this.#tracer = tracer;
  }

  transaction(entry: EntryId, parent: SpanContext): TransactionSpan {
    const span = this.#start("txn", { "raft.index": entry.index }, parent);
    return {
      parent,
      end: (committed) => {
        if (committed === undefined) span.setAttribute("mvcc.aborted", true);
        else span.setAttributes({ "mvcc.revision": committed.revision, "mvcc.changes": changeCountOf(committed) });
        span.end();
      },
    };
  }

  range(store: Pick<Mvcc, "range">, query: RangeQuery, parent: SpanContext): RangeResult {
    const span = this.#startRange(query, parent);
    const result = endOnError(span, () => store.range(query));
    endRange(span, query.revision ?? result.revision, result.count, result.records.length);
    return result;
  }

  /** The span lasts until the cursor is closed. */
  openRange(store: Pick<Mvcc, "openRange">, query: RangeQuery, parent: SpanContext): RangeCursor {
    const span = this.#startRange(query, parent);
    const cursor = endOnError(span, () => store.openRange(query));
    const { revision, storeRevision, count } = cursor;
    let returned = 0;
    return {
      revision,
      storeRevision,
      count,
      next: (limits) => {
        const chunk = endOnError(span, () => cursor.next(limits));
        returned += chunk.records.length;
        return chunk;
      },
      close: () => {
        cursor.close();
        if (span.isRecording()) endRange(span, revision, count, returned);
      },
    };
  }

  /** The span lasts from the first step to the last. */
  *steps(range: TracedRange, query: RangeQuery, parent: SpanContext): Steps<RangeTotals> {
    const span = this.#startRange(query, parent);
    let returned = 0;
    try {
      const totals = yield* range.read((records) => {
        returned += records;
      });
      endRange(span, range.revision, totals.count, returned);
      return totals;
    } catch (error) {
      recordError(span, error);
      throw error;
    } finally {
      if (span.isRecording()) span.end();
    }
  }

  #startRange(query: RangeQuery, parent: SpanContext): Span {
    return this.#start("range", { "mvcc.single_key": query.range.kind === "key", "mvcc.limit": query.limit }, parent);
  }

  #start(operation: "range" | "txn", own: Attributes, parent: SpanContext): Span {
    const attributes = { "db.system.name": "etcd", "db.operation.name": operation, ...own };
    return this.#tracer.startSpan(`mvcc.${operation}`, { attributes }, trace.setSpanContext(ROOT_CONTEXT, parent));
  }
}

function endRange(span: Span, revision: number, count: number, returned: number): void {
  span.setAttributes({ "mvcc.revision": revision, "mvcc.count": count, "db.response.returned_rows": returned }).end();
}

function endOnError<T>(span: Span, read: () => T): T {
  try {
    return read();
  } catch (error) {
    recordError(span, error);
    span.end();
    throw error;
  }
}

function recordError(span: Span, error: unknown): void {
  if (error instanceof MvccError) span.setAttribute("error.type", error.fault.code);
  else span.setStatus({ code: SpanStatusCode.ERROR, message: String(error) });
}

function changeCountOf(committed: Committed | LargeCommit): number {
  return "changes" in committed ? committed.changes.length : committed.changeCount;
}
