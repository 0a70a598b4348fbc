import { type HistoryRevision, KeySpace } from "@quorate/testkit/internal";
import { SimFailure } from "./sim-failure.js";

/** The keys at each revision of a finished run. */
export class PastStates {
  /** From the base on. */
  readonly all: KeySpace[] = [new KeySpace()];
  readonly #base: number;

  constructor(revisions: readonly HistoryRevision[], base = 1) {
    this.#base = base;
    for (const { revision, events } of revisions) {
      const space = this.at(revision - 1).copy();
      for (const event of events) space.apply(event, revision);
      this.all.push(space);
    }
  }

  at(revision: number): KeySpace {
    // A new member is at revision 1 until it has caught up. The base has no keys either.
    const space = this.all[revision === 1 ? 0 : revision - this.#base];
    if (space === undefined) throw new SimFailure("exact responses", `revision ${revision} does not exist`);
    return space;
  }
}
