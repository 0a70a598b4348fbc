import type { Departure } from "@quorate/backup";
import type { EtcdDeviations } from "@quorate/backup/internal";
import type { EtcdApplyOverrides } from "./replicated-state.js";

/** Beyond this many entries, the older half is forgotten. */
const entriesMax = 65_536;

/**
 * Records the entries that this member, since its start, has applied like an older etcd release instead of like etcd
 * 3.7.1. A backup needs these deviations to replay the log, because the log does not record the release.
 */
export class EtcdDeviationLog {
  #entries: EtcdDeviations[number][] = [];
  #unknownThrough: number;

  /** @param unknownThrough the last index that may have had a deviation before the start, or 0. */
  constructor(unknownThrough: number) {
    this.#unknownThrough = unknownThrough;
  }

  /** Entries up to this index may have deviations that are not recorded here. */
  get unknownThrough(): number {
    return this.#unknownThrough;
  }

  /**
   * `rejection` is set if the entry was rejected to match older etcd, and `waived` names the checks that were skipped.
   */
  record(index: number, { rejection, waived }: EtcdApplyOverrides): void {
    const checks = (["alarms", "permissions", "grantRange"] as const).filter((check) => waived?.[check] === true);
    const deviations: readonly Departure[] = rejection === undefined ? checks : ["refused"];
    if (deviations.length === 0 || this.#entries.push([index, deviations]) <= entriesMax) return;
    this.#unknownThrough = this.#entries[entriesMax / 2 - 1]?.[0] ?? index;
    this.#entries = this.#entries.slice(entriesMax / 2);
  }

  /** The deviations of the entries `first` to `last`, inclusive. */
  between(first: number, last: number): EtcdDeviations {
    return this.#entries.filter(([index]) => first <= index && index <= last);
  }
}
