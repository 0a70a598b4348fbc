import {
  DeleteRangeRequest,
  PutRequest,
  RangeRequest,
  RangeRequest_SortOrder,
  RangeRequest_SortTarget,
  type DeleteRangeResponse,
  type PutResponse,
  type RangeResponse,
  type RequestOp,
  type ResponseOp,
} from "@quorate/proto";
import { checkOneOf } from "@quorate/common/internal";
import { checkCallOptions, checked, checkedBigInt } from "../checks.js";
import { encodeCopy } from "../codec.js";
import { ClientError } from "../client-error.js";
import { type Span, wireRange } from "../span.js";
import { decodeAfterWrite, type Codecs, codecsFor, type Entry, entryOf } from "./entry.js";
import { type Header, headerOf } from "./header.js";
import type { OwnNames } from "../option-names.js";

export const readNames = {
  revision: "any",
  serializable: "boolean",
  limit: "any",
  sort: "any",
  keysOnly: "boolean",
  countOnly: "boolean",
  minModRevision: "any",
  maxModRevision: "any",
  minCreateRevision: "any",
  maxCreateRevision: "any",
} satisfies OwnNames<ReadOptions>;

const putNames = { lease: "any", keepLease: "boolean", previous: "boolean" } satisfies OwnNames<PutOptions>;

const deleteNames = { previous: "boolean" } satisfies OwnNames<DeleteOptions>;

/** The options of a read. */
export type ReadOptions = {
  /** Reads as of this revision. Default: the latest. */
  readonly revision?: bigint | undefined;
  /** Reads the member's local state without the leader. That is faster, but may be stale. */
  readonly serializable?: boolean | undefined;
  /** At most so many entries. */
  readonly limit?: number | undefined;
  readonly sort?:
    | { readonly by: "key" | "version" | "create" | "mod" | "value"; readonly order: "ascend" | "descend" }
    | undefined;
  /** Leaves values out: they are decoded from no bytes, and are `undefined` if the codec refuses that, as JSON does. */
  readonly keysOnly?: boolean | undefined;
  readonly countOnly?: boolean | undefined;
  readonly minModRevision?: bigint | undefined;
  readonly maxModRevision?: bigint | undefined;
  readonly minCreateRevision?: bigint | undefined;
  readonly maxCreateRevision?: bigint | undefined;
};

/** The result of a read. */
export type ReadResult<K, V> = {
  readonly header: Header;
  readonly entries: readonly Entry<K, V>[];
  /** The number of keys in the range, regardless of the limit. */
  readonly count: bigint;
  /** Whether the limit cut something off. */
  readonly more: boolean;
};

/** The options of a put. */
export type PutOptions = {
  /** The lease to attach the key to. By default the key has none afterwards, even if it had one. */
  readonly lease?: bigint | undefined;
  /** Keeps the lease that the key has; the key must exist. */
  readonly keepLease?: boolean | undefined;
  /** Returns the previous entry. */
  readonly previous?: boolean | undefined;
};

/** The result of a put. */
export type PutResult<K, V> = {
  readonly header: Header;
  /** What was there before, if that was asked for and there was something. */
  readonly previous: Entry<K, V> | undefined;
};

/** The options of a delete. */
export type DeleteOptions = { readonly previous?: boolean | undefined };

/** The result of a delete. */
export type DeleteResult<K, V> = {
  readonly header: Header;
  readonly deleted: bigint;
  readonly previous: readonly Entry<K, V>[];
};

/** One step of a transaction, and how its result is read. `Result` is what it leaves in the transaction's `results`. */
export type Operation<Result> = {
  /** @internal */
  readonly request: RequestOp;
  /** @internal Decodes the operation's result from its response. */
  readonly read: (response: ResponseOp) => Result;
  /** Whether it changes nothing. */
  readonly isRead: boolean;
};

const sortTargets = {
  key: RangeRequest_SortTarget.KEY,
  version: RangeRequest_SortTarget.VERSION,
  create: RangeRequest_SortTarget.CREATE,
  mod: RangeRequest_SortTarget.MOD,
  value: RangeRequest_SortTarget.VALUE,
} as const;

export function rangeRequest<K, V>(target: K | Span<K>, options: ReadOptions, codecs: Codecs<K, V>): RangeRequest {
  checkCallOptions(options, readNames);
  const { sort } = options;
  if (sort !== undefined) {
    checked("client/bad-option", () => {
      checkOneOf(sort.by, "sort.by", Object.keys(sortTargets));
      checkOneOf(sort.order, "sort.order", ["ascend", "descend"]);
    });
  }
  return RangeRequest.create({
    ...wireRange(target, codecs.key),
    revision: checkedBigInt(options.revision ?? 0n, "revision"),
    limit: checked("client/bad-option", () => BigInt(options.limit ?? 0)),
    serializable: options.serializable ?? false,
    keysOnly: options.keysOnly ?? false,
    countOnly: options.countOnly ?? false,
    ...(sort === undefined
      ? {}
      : {
          sortTarget: sortTargets[sort.by],
          sortOrder: sort.order === "ascend" ? RangeRequest_SortOrder.ASCEND : RangeRequest_SortOrder.DESCEND,
        }),
    minModRevision: options.minModRevision ?? 0n,
    maxModRevision: options.maxModRevision ?? 0n,
    minCreateRevision: options.minCreateRevision ?? 0n,
    maxCreateRevision: options.maxCreateRevision ?? 0n,
  });
}

export function putRequest<K, V>(key: K, value: V, options: PutOptions, codecs: Codecs<K, V>): PutRequest {
  checkCallOptions(options, putNames);
  return PutRequest.create({
    key: encodeCopy(codecs.key, key),
    value: encodeCopy(codecs.value, value),
    ...putFields(options),
  });
}

/** A put that keeps the value. */
export function touchRequest<K, V>(key: K, options: PutOptions, codecs: Codecs<K, V>): PutRequest {
  checkCallOptions(options, putNames);
  return PutRequest.create({ key: encodeCopy(codecs.key, key), ignoreValue: true, ...putFields(options) });
}

function putFields(options: PutOptions): Partial<PutRequest> {
  return {
    lease: checkedBigInt(options.lease ?? 0n, "lease (the id of a lease)"),
    ignoreLease: options.keepLease ?? false,
    prevKv: options.previous ?? false,
  };
}

export function deleteRequest<K, V>(
  target: K | Span<K>,
  options: DeleteOptions,
  codecs: Codecs<K, V>,
): DeleteRangeRequest {
  checkCallOptions(options, deleteNames);
  return DeleteRangeRequest.create({ ...wireRange(target, codecs.key), prevKv: options.previous ?? false });
}

export function readResult<K, V>(response: RangeResponse, codecs: Codecs<K, V>): ReadResult<K, V> {
  const entries = response.kvs.map((record) => entryOf(record, codecs));
  return { header: headerOf(response), entries, count: response.count, more: response.more };
}

export function putResult<K, V>(response: PutResponse, codecs: Codecs<K, V>): PutResult<K, V> {
  const previous = decodeAfterWrite(() => response.prevKv && entryOf(response.prevKv, codecs));
  return { header: headerOf(response), previous };
}

export function deleteResult<K, V>(response: DeleteRangeResponse, codecs: Codecs<K, V>): DeleteResult<K, V> {
  const previous = decodeAfterWrite(() => response.prevKvs.map((record) => entryOf(record, codecs)));
  return { header: headerOf(response), deleted: response.deleted, previous };
}

/** The steps that transactions are made of, for keys and values of one kind. */
export class Operations<K, V> {
  readonly #codecs: Codecs<K, V>;

  constructor(codecs: Codecs<K, V>) {
    this.#codecs = codecs;
  }

  /** Reads one key. */
  get(key: K, options: Pick<ReadOptions, "revision" | "keysOnly"> = {}): Operation<Entry<K, V> | undefined> {
    const read = this.read(key, options);
    return { ...read, read: (response) => read.read(response).entries[0] };
  }

  /** Reads a key or a span, which is a range of keys. */
  read(target: K | Span<K>, options: ReadOptions = {}): Operation<ReadResult<K, V>> {
    const value = rangeRequest(target, options, this.#codecs);
    return {
      isRead: true,
      request: { request: { kind: "requestRange", value } },
      read: ({ response }) => {
        if (response?.kind !== "responseRange") throw mismatchedResponseError();
        return readResult(response.value, codecsFor(value, this.#codecs));
      },
    };
  }

  put(key: K, value: V, options: PutOptions = {}): Operation<PutResult<K, V>> {
    return this.#put(putRequest(key, value, options, this.#codecs));
  }

  /** Puts the key again with its current value, which gives it a new version, and can change its lease. */
  touch(key: K, options: PutOptions = {}): Operation<PutResult<K, V>> {
    return this.#put(touchRequest(key, options, this.#codecs));
  }

  delete(target: K | Span<K>, options: DeleteOptions = {}): Operation<DeleteResult<K, V>> {
    const value = deleteRequest(target, options, this.#codecs);
    return {
      isRead: false,
      request: { request: { kind: "requestDeleteRange", value } },
      read: ({ response }) => {
        if (response?.kind !== "responseDeleteRange") throw mismatchedResponseError();
        return deleteResult(response.value, this.#codecs);
      },
    };
  }

  #put(value: PutRequest): Operation<PutResult<K, V>> {
    return {
      isRead: false,
      request: { request: { kind: "requestPut", value } },
      read: ({ response }) => {
        if (response?.kind !== "responsePut") throw mismatchedResponseError();
        return putResult(response.value, this.#codecs);
      },
    };
  }
}

/** The error for a response that does not match its request, which may have been executed. */
export function mismatchedResponseError(): ClientError {
  return new ClientError({
    code: "client/bad-answer",
    message: "a result of the transaction does not fit its operation",
    mayHaveRun: true,
  });
}
