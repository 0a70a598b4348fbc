import { ClientError, rpcs } from "@quorate/client";
import { KeyValue, type RequestOp } from "@quorate/proto";
import { CommandFailure } from "../../command-failure.js";
import { errorText } from "../../connection/go-error.js";
import type { Session } from "../../connection/session.js";
import { ExitCode } from "../../exit-codes.js";
import { isKubernetesObject } from "../history/kubernetes-object.js";
import { isTooLarge } from "../history/request-size.js";
import type { NumberedPair } from "./dump-file.js";
import { keysText } from "./ending.js";

/** Requests overlap, so that they share round trips and syncs, up to these limits on all of them together. */
const [requestsMax, keysInFlightMax, bytesInFlightMax] = [32, 1024, 4 * 1024 * 1024];

/** Consecutive pairs for one request. `bytes` is the size of their keys and values. */
type Batch = { readonly pairs: NumberedPair[]; bytes: number };

/** Writes the pairs of a dump in transactions, and knows how far it has come. */
export class LoadWriter {
  /** The number of keys whose write has been acknowledged. */
  written = 0;
  readonly #session: Session;
  readonly #separatesKubernetes: boolean;
  /** The limits of a transaction. They fit a member's defaults, and are lowered when it rejects one. */
  #keysMax = 128;
  #bytesMax = 512 * 1024;
  /** The requests in flight, oldest first. They never reject: the first error is kept in `#failure`. */
  readonly #requests: Readonly<{ batch: Batch; done: Promise<void> }>[] = [];
  #failure: Readonly<{ error: unknown }> | undefined;
  /** The first line that a failure has kept from being acknowledged, and the last one that may have been written. */
  #firstFailedLine = Number.POSITIVE_INFINITY;
  #lastWrittenLine = 0;

  /**
   * @param separatesKubernetes gives each Kubernetes object a revision of its own. A Kubernetes watch resumes after the
   * revision of its last event, and would miss other changes of that revision.
   */
  constructor(session: Session, { separatesKubernetes }: Readonly<{ separatesKubernetes: boolean }>) {
    this.#session = session;
    this.#separatesKubernetes = separatesKubernetes;
  }

  /** No request is in flight when this ends. @throws ClientError, CommandFailure */
  async writeAll(pairs: Iterable<NumberedPair>, interrupted: AbortSignal): Promise<void> {
    try {
      for (const batch of this.#batchesOf(pairs)) {
        while (!this.#hasRoomFor(batch)) await this.#requests.shift()?.done;
        if (this.#failure !== undefined) break;
        if (interrupted.aborted) throw new CommandFailure(ExitCode.Interrupted, "interrupted");
        const done = this.#write(batch.pairs).catch((error: unknown) => {
          this.#failure ??= { error };
        });
        this.#requests.push({ batch, done });
      }
    } finally {
      for (const { done } of this.#requests.splice(0)) await done;
    }
    if (this.#failure !== undefined) throw this.#failure.error;
  }

  /** Says what a load that has failed has written. */
  outcome(total: number): string {
    const [first, last] = [this.#firstFailedLine, this.#lastWrittenLine];
    if (last === 0) return "nothing was written";
    const lines = first > last ? `those up to line ${last}` : `all before line ${first}, and none after line ${last}`;
    const count = `${first > last ? "" : "at least "}${this.written} of ${keysText(total)} were written`;
    return `the load is incomplete, as ${count} (${lines}): it is safe to run it again`;
  }

  *#batchesOf(pairs: Iterable<NumberedPair>): Generator<Batch, void> {
    let batch: Batch = { pairs: [], bytes: 0 };
    let isClosed = false;
    for (const pair of pairs) {
      const bytes = sizeOf(pair);
      const isAlone = this.#separatesKubernetes && isKubernetesObject(KeyValue.create(pair));
      const isFull = batch.pairs.length >= this.#keysMax || batch.bytes + bytes > this.#bytesMax;
      if (batch.pairs.length > 0 && (isClosed || isAlone || isFull)) {
        yield batch;
        batch = { pairs: [], bytes: 0 };
      }
      batch.pairs.push(pair);
      batch.bytes += bytes;
      isClosed = isAlone;
    }
    if (batch.pairs.length > 0) yield batch;
  }

  #hasRoomFor({ pairs, bytes }: Batch): boolean {
    const requests = this.#requests;
    if (requests.length === 0) return true;
    // The first request goes alone, so that a missing permission or a member's limits show before others are sent.
    if (this.written === 0 || requests.length >= requestsMax) return false;
    const keys = requests.reduce((sum, { batch }) => sum + batch.pairs.length, pairs.length);
    return keys <= keysInFlightMax && requests.reduce((sum, { batch }) => sum + batch.bytes, bytes) <= bytesInFlightMax;
  }

  /** Writes the pairs in one request, or in several if that is too large. */
  async #write(pairs: readonly NumberedPair[]): Promise<void> {
    const [{ line }, { line: lastLine }] = [pairs[0] as NumberedPair, pairs.at(-1) as NumberedPair];
    try {
      await this.#send(pairs);
      this.written += pairs.length;
      this.#lastWrittenLine = Math.max(this.#lastWrittenLine, lastLine);
    } catch (error) {
      if (pairs.length > 1 && isTooLarge(error)) return this.#split(pairs, error as ClientError);
      this.#firstFailedLine = Math.min(this.#firstFailedLine, line);
      if (!(error instanceof ClientError) || error.mayHaveRun) {
        this.#lastWrittenLine = Math.max(this.#lastWrittenLine, lastLine);
      }
      if (!isTooLarge(error)) throw error;
      throw new CommandFailure(ExitCode.Error, `line ${line}: ${errorText(error as ClientError)}`, { cause: error });
    }
  }

  async #split(pairs: readonly NumberedPair[], { code }: ClientError): Promise<void> {
    const half = Math.ceil(pairs.length / 2);
    if (code === "etcd/too-many-operations") this.#keysMax = Math.min(this.#keysMax, half);
    else this.#bytesMax = Math.min(this.#bytesMax, pairs.reduce((sum, pair) => sum + sizeOf(pair), 0) / 2);
    await this.#write(pairs.slice(0, half));
    await this.#write(pairs.slice(half));
  }

  #send(pairs: readonly NumberedPair[]): Promise<unknown> {
    // A repeated request writes the same values again, so a load can continue through the loss of a leader.
    const options = { retryWrites: "always", isQuiet: true } as const;
    const [{ key, value }] = pairs as [NumberedPair];
    // A value that has just fitted into a Put would not fit into a transaction.
    if (pairs.length === 1) return this.#session.call(rpcs.put, { key, value }, options);
    return this.#session.call(rpcs.txn, { success: pairs.map(putOf) }, options);
  }
}

function putOf({ key, value }: NumberedPair): RequestOp {
  const put = { key, value, lease: 0n, prevKv: false, ignoreValue: false, ignoreLease: false };
  return { request: { kind: "requestPut", value: put } };
}

function sizeOf({ key, value }: NumberedPair): number {
  return key.length + value.length;
}
