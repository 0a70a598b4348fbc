import type { Departure } from "@quorate/backup";
import type { Departures } from "@quorate/backup/internal";
import type { EtcdRuling } from "./replicated-state.js";

/** Beyond this many entries, the older half is forgotten. */
const entriesMax = 65_536;

/**
 * The requests that this member has applied as an older etcd release does, since its start. A backup
 * needs them, because the log does not say which release that was.
 */
export class DepartureLog {
  #entries: Departures[number][] = [];
  #unknownThrough: number;

  /** @param unknownThrough the last entry that may have had a departure before the start; 0 for none. */
  constructor(unknownThrough: number) {
    this.#unknownThrough = unknownThrough;
  }

  /** Entries up to this one may have departures that are not recorded here. */
  get unknownThrough(): number {
    return this.#unknownThrough;
  }

  note(index: number, { refusal, waived }: EtcdRuling): void {
    const checks = (["alarms", "permissions", "grantRange"] as const).filter((check) => waived?.[check] === true);
    const departures: readonly Departure[] = refusal === undefined ? checks : ["refused"];
    if (departures.length === 0 || this.#entries.push([index, departures]) <= entriesMax) return;
    this.#unknownThrough = this.#entries[entriesMax / 2 - 1]?.[0] ?? index;
    this.#entries = this.#entries.slice(entriesMax / 2);
  }

  /** Those of the entries `first` to `last`. */
  between(first: number, last: number): Departures {
    return this.#entries.filter(([index]) => first <= index && index <= last);
  }
}
