import type { Revision } from "@quorate/common";
import type { MemberState } from "@quorate/state-machine";
import type { Progress } from "./progress.js";

/**
 * Headers of answers that are given now. Their term is that of the last entry applied, as in etcd.
 */
export class AnswerHeaders {
  readonly #state: Pick<MemberState, "headers" | "mvcc">;
  readonly #progress: Pick<Progress, "applied">;

  constructor(parts: { state: Pick<MemberState, "headers" | "mvcc">; progress: Pick<Progress, "applied"> }) {
    this.#state = parts.state;
    this.#progress = parts.progress;
  }

  /** Field 1 of an answer that names this revision; 0 for one that names none. */
  at(revision: Revision | 0): Uint8Array {
    return this.#state.headers.field(revision, this.#progress.applied.term);
  }

  /** Field 1 of an answer that names the newest revision. */
  now(): Uint8Array {
    return this.at(this.#state.mvcc.revision);
  }
}
