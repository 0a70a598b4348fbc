import type { Revision } from "@quorate/common";
import type { MemberState } from "@quorate/state-machine";
import type { Progress } from "./progress.js";

/** Encodes response headers. As in etcd, their term is that of the last applied entry. */
export class AnswerHeaders {
  readonly #state: Pick<MemberState, "headers" | "mvcc">;
  readonly #progress: Pick<Progress, "applied">;

  constructor(parts: { state: Pick<MemberState, "headers" | "mvcc">; progress: Pick<Progress, "applied"> }) {
    this.#state = parts.state;
    this.#progress = parts.progress;
  }

  /** Encodes the header (protobuf field 1 of a response) with this revision. Pass 0 to omit the revision. */
  at(revision: Revision | 0): Uint8Array {
    return this.#state.headers.field(revision, this.#progress.applied.term);
  }

  /** Encodes the header with the store's current revision. */
  now(): Uint8Array {
    return this.at(this.#state.mvcc.revision);
  }
}
