import { ClientError, rpcs } from "@quorate/client";
import { type KeyValue, RangeRequest, type RequestOp } from "@quorate/proto";
import type { Session } from "../../connection/session.js";
import { isTooLarge } from "./request-size.js";

/** The default of --max-txn-ops. */
const batchKeysMax = 128;
/** The size of values is unknown before they are read, so batches start small and grow. */
const batchKeysFirst = 16;
const responseBytesWanted = 8 * 1024 * 1024;

/** A key at a revision. */
export type Lookup = { readonly key: Uint8Array; readonly revision: bigint };

/** Reads keys with their values at past revisions, many in one read-only transaction. */
export class PairReader {
  readonly #session: Session;
  readonly #timeoutMs: number;
  #batchKeys = batchKeysFirst;
  /** Lowered when a batch exceeds a limit of the member or of this client. */
  #batchKeysMax = batchKeysMax;

  constructor(session: Session, timeoutMs: number) {
    this.#session = session;
    this.#timeoutMs = timeoutMs;
  }

  /** One pair for each lookup, in order. Each key must exist at its revision. @throws ClientError */
  async *read(lookups: readonly Lookup[]): AsyncGenerator<KeyValue, undefined> {
    for (let at = 0; at < lookups.length;) {
      const pairs = await this.#readSome(lookups.slice(at, at + this.#batchKeys));
      at += pairs.length;
      yield* pairs;
    }
    return undefined;
  }

  /** @returns the pairs of all lookups, or of only the first ones if all would exceed a size limit. */
  async #readSome(lookups: readonly Lookup[]): Promise<KeyValue[]> {
    const success = lookups.map(
      (lookup): RequestOp => ({ request: { kind: "requestRange", value: RangeRequest.create(lookup) } }),
    );
    try {
      const { responses } = await this.#session.client.call(rpcs.readTxn, { success }, { timeoutMs: this.#timeoutMs });
      const pairs = responses.flatMap(({ response }) => (response?.kind === "responseRange" ? response.value.kvs : []));
      if (pairs.length !== lookups.length) {
        throw new ClientError({ code: "client/bad-answer", message: "two reads of one revision differ in their keys" });
      }
      const bytes = pairs.reduce((sum, { key, value }) => sum + key.length + value.length, 0);
      // The number of pairs of this average size that would make a response of the wanted size.
      const fitting = Math.ceil((responseBytesWanted * pairs.length) / bytes);
      this.#batchKeys = Math.min(fitting, 2 * this.#batchKeys, this.#batchKeysMax);
      return pairs;
    } catch (error) {
      if (lookups.length === 1 || !isTooLarge(error)) throw error;
      this.#batchKeysMax = Math.ceil(lookups.length / 2);
      return this.#readSome(lookups.slice(0, this.#batchKeysMax));
    }
  }
}
