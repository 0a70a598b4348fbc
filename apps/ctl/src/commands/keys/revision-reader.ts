import { ClientError, rpcs } from "@quorate/client";
import { RangeRequest, type RangeResponse, type RequestOp } from "@quorate/proto";
import type { Session } from "../../connection/session.js";
import { isTooLarge } from "../history/request-size.js";
import { badArguments } from "../message-forms.js";

export const revisionFlag = { kind: "int", help: "read at this revision (default: the current one)" } as const;

/** @throws CommandFailure for a negative --rev. */
export function checkRevision(revision: bigint): void {
  if (revision < 0n) throw badArguments(`bad --rev ${revision}, expecting a revision`);
}

/** Executes range requests at one revision, in as few transactions as the member allows. */
export class RevisionReader {
  readonly #session: Session;
  #revision: bigint;
  /** The default of --max-txn-ops, until a transaction exceeds a limit. */
  #operationsMax = 128;

  /** @param revision if it is 0, the first response determines it. */
  constructor(session: Session, revision: bigint) {
    this.#session = session;
    this.#revision = revision;
  }

  get revision(): bigint {
    return this.#revision;
  }

  /** Yields one response for each request, in order. @throws ClientError */
  async *read(requests: readonly Partial<RangeRequest>[]): AsyncGenerator<RangeResponse, void> {
    for (let at = 0; at < requests.length;) {
      const batch = requests.slice(at, at + this.#operationsMax);
      let responses: RangeResponse[] = [];
      try {
        responses = await this.#readBatch(batch);
      } catch (error) {
        if (batch.length === 1 || !isTooLarge(error)) throw error;
        this.#operationsMax = Math.ceil(batch.length / 2);
      }
      at += responses.length;
      yield* responses;
    }
  }

  async #readBatch(requests: readonly Partial<RangeRequest>[]): Promise<RangeResponse[]> {
    const success = requests.map((request): RequestOp => {
      return {
        request: { kind: "requestRange", value: RangeRequest.create({ ...request, revision: this.#revision }) },
      };
    });
    const { header, responses } = await this.#session.call(rpcs.readTxn, { success }, { isQuiet: true });
    if (this.#revision === 0n) this.#revision = header?.revision ?? 0n;
    const ranges = responses.flatMap(({ response }) => (response?.kind === "responseRange" ? [response.value] : []));
    if (ranges.length === requests.length) return ranges;
    throw new ClientError({ code: "client/bad-answer", message: "a transaction has not answered all of its reads" });
  }
}
