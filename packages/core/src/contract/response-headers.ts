import type { Revision } from "@quorate/common";
import type { MemberState } from "@quorate/state-machine";
import type { ApplyProgress } from "./apply-progress.js";

/** Encodes response headers. As in etcd, their term is that of the last applied entry. */
export class ResponseHeaders {
  readonly #state: Pick<MemberState, "headers" | "mvcc">;
  readonly #progress: Pick<ApplyProgress, "applied">;

  constructor(dependencies: {
    state: Pick<MemberState, "headers" | "mvcc">;
    progress: Pick<ApplyProgress, "applied">;
  }) {
    this.#state = dependencies.state;
    this.#progress = dependencies.progress;
  }

  /** Encodes the header (protobuf field 1 of a response) with this revision. Pass 0 to omit the revision. */
  atRevision(revision: Revision | 0): Uint8Array {
    return this.#state.headers.field(revision, this.#progress.applied.term);
  }

  /** Encodes the header with the store's current revision. */
  current(): Uint8Array {
    return this.atRevision(this.#state.mvcc.revision);
  }
}
