/** A longer lag is still reported, but shrinks in larger steps. */
const targetsMax = 1024;

/** Measures how far this member's apply is behind its peers, in time. */
export class ApplyLag {
  /** Oldest first. A peer applied `index` at some moment after `sinceMs`. */
  readonly #targets: { index: number; readonly sinceMs: number }[] = [];
  #lastReportMs = 0;

  /** Returns the lag. @param peerIndex the highest applied index that a peer has just reported, if any. */
  measure(nowMs: number, ownIndex: number, peerIndex: number | undefined): number {
    const targets = this.#targets;
    while ((targets[0]?.index ?? Number.POSITIVE_INFINITY) <= ownIndex) targets.shift();
    if (peerIndex !== undefined) {
      const last = targets.at(-1);
      if (peerIndex > (last?.index ?? ownIndex)) {
        if (last !== undefined && targets.length >= targetsMax) last.index = peerIndex;
        else targets.push({ index: peerIndex, sinceMs: this.#lastReportMs });
      }
      this.#lastReportMs = nowMs;
    }
    return nowMs - (targets[0]?.sinceMs ?? nowMs);
  }
}
