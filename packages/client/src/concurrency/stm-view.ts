import { KeyValue } from "@quorate/proto";
import type { CallOptions } from "../call-options.js";
import type { Caller } from "../caller.js";
import { ClientError } from "../client-error.js";
import { bytes, latin1Of } from "../codec.js";
import { type Comparison, Comparisons } from "../kv/comparison.js";
import { decodeValue } from "../kv/entry.js";
import { headerOf } from "../kv/header.js";
import type { Keyspace } from "../kv/keyspace.js";
import type { Operation } from "../kv/operation.js";
import { rpcs } from "../rpc.js";

/**
 * One attempt of a software transaction (STM). All reads see one revision, and the writes are committed atomically at
 * the end.
 */
export interface StmView {
  /** Sees what this run has written. Each call returns its own copy. @throws ClientError */
  get<K, V>(keyspace: Keyspace<K, V>, key: K): Promise<V | undefined>;
  put<K, V>(keyspace: Keyspace<K, V>, key: K, value: V, options?: { readonly lease?: bigint }): void;
  delete<K, V>(keyspace: Keyspace<K, V>, key: K): void;
}

const compare = new Comparisons({ key: bytes, value: bytes });

/** One run of a transaction. It keeps bytes, because keyspaces with different codecs can name the same key. */
export class View implements StmView {
  readonly #writes = new Map<string, Operation<unknown>>();
  /** The records that this run has read, by key. A missing key has a record with a `modRevision` of 0. */
  readonly #reads = new Map<string, KeyValue>();
  readonly #caller: Caller;
  readonly #options: () => CallOptions;
  /** The first read, which determines the revision. Reads that start meanwhile wait for it. Never rejects. */
  #firstRead: Promise<unknown> | undefined;
  #revision: bigint | undefined;
  #pendingReads = 0;
  #isFinished = false;

  constructor(caller: Caller, options: () => CallOptions) {
    this.#caller = caller;
    this.#options = options;
  }

  async get<K, V>(keyspace: Keyspace<K, V>, key: K): Promise<V | undefined> {
    const encoded = this.#keyOf(keyspace, key);
    const written = this.#writes.get(latin1Of(encoded))?.request.request;
    // A codec may return a view of its input, which the caller may then change.
    const decode = (value: Uint8Array) => decodeValue({ key: encoded, value: new Uint8Array(value) }, keyspace.codecs);
    if (written !== undefined) return written.kind === "requestPut" ? decode(written.value.value) : undefined;
    this.#pendingReads += 1;
    try {
      const record = await this.#read(encoded);
      return record.modRevision === 0n ? undefined : decode(record.value);
    } finally {
      this.#pendingReads -= 1;
    }
  }

  put<K, V>(keyspace: Keyspace<K, V>, key: K, value: V, options: { readonly lease?: bigint } = {}): void {
    this.#writes.set(latin1Of(this.#keyOf(keyspace, key)), keyspace.op.put(key, value, options));
  }

  delete<K, V>(keyspace: Keyspace<K, V>, key: K): void {
    this.#writes.set(latin1Of(this.#keyOf(keyspace, key)), keyspace.op.delete(key));
  }

  /**
   * Ends the run, after which any use of the view throws. A run that fails is never finished: its
   * caller has the error, and further ones would only be unhandled rejections.
   * @throws ClientError "client/not-awaited" if reads are pending, since writes may depend on them.
   */
  finish(): { conditions: Comparison[]; operations: Operation<unknown>[] } {
    if (this.#pendingReads > 0) throw notAwaited("nothing was written: the function returned while reads were pending");
    this.#isFinished = true;
    const conditions = [...this.#reads.values()].map(({ key, modRevision }) =>
      compare.modRevision(key, "=", modRevision),
    );
    return { conditions, operations: [...this.#writes.values()] };
  }

  #keyOf<K, V>(keyspace: Keyspace<K, V>, key: K): Uint8Array {
    if (this.#isFinished)
      throw notAwaited("this call is not part of the transaction: its function has already returned");
    return keyspace.keyBytes(key);
  }

  async #read(key: Uint8Array): Promise<KeyValue> {
    while (this.#firstRead !== undefined) await this.#firstRead;
    const known = this.#reads.get(latin1Of(key));
    if (known !== undefined) return known;
    const reading = this.#caller.call(rpcs.range, { key, revision: this.#revision ?? 0n }, this.#options());
    if (this.#revision === undefined) {
      const setRevision = (revision?: bigint) => {
        this.#revision = revision;
        this.#firstRead = undefined;
      };
      this.#firstRead = reading.then(
        (response) => setRevision(headerOf(response).revision),
        () => setRevision(),
      );
    }
    const record = (await reading).kvs[0] ?? KeyValue.create({ key });
    this.#reads.set(latin1Of(key), record);
    return record;
  }
}

function notAwaited(problem: string): ClientError {
  const message = `${problem}; in transact, await all work, for example with for...of or Promise.all instead of forEach`;
  return new ClientError({ code: "client/not-awaited", message });
}
