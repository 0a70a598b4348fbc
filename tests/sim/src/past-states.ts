import { type HistoryRevision, KeySpace } from "@quorate/testkit";
import { SimFailure } from "./sim-failure.js";

/** The keys at each revision of a finished run. */
export class PastStates {
  /** From revision 1 on. */
  readonly all: KeySpace[] = [new KeySpace()];

  constructor(revisions: readonly HistoryRevision[]) {
    for (const { revision, events } of revisions) {
      const space = this.at(revision - 1).copy();
      for (const event of events) space.apply(event, revision);
      this.all.push(space);
    }
  }

  at(revision: number): KeySpace {
    const space = this.all[revision - 1];
    if (space === undefined) throw new SimFailure("exact responses", `revision ${revision} does not exist`);
    return space;
  }
}
