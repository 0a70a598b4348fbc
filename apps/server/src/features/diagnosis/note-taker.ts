import type { Clock } from "@quorate/common";
import { type ApplyContext, EntryField, type EntryView } from "@quorate/state-machine";
import type { ApplyMonitor } from "../../core/condition/apply-monitor.js";
import type { ChangeRecorder } from "../../core/contract/feature.js";
import { type ChangeNotes, endOfLease } from "./change-notes.js";

/** Records the time and author of each revision that this member applies promptly after its commit. */
export class NoteTaker implements ChangeRecorder {
  readonly #notes: ChangeNotes;
  readonly #witness: ApplyMonitor;
  readonly #clock: Clock;

  constructor(parts: { notes: ChangeNotes; witness: ApplyMonitor }, ports: { clock: Clock }) {
    this.#notes = parts.notes;
    this.#witness = parts.witness;
    this.#clock = ports.clock;
  }

  proposed(serial: number, client: string): void {
    this.#notes.proposed(serial, client);
  }

  changed(view: EntryView, context: ApplyContext, before: number, revision: number, nowMs: number): void {
    const notes = this.#notes;
    const { term, isReplay, isAwaited, identity } = context;
    // Entries that are replayed at startup or applied while catching up were committed at an unknown earlier time.
    const wallMs = this.#clock.wallMs();
    if (isReplay || !this.#witness.isTimely(term, nowMs, wallMs)) return;
    const client = view.field === EntryField.leaseWork ? endOfLease : isAwaited ? notes.clientOf(view.serial) : "";
    const by = { user: identity?.user ?? "", client };
    notes.clockRead(nowMs, wallMs);
    // An entry that ends several leases makes a revision for each.
    for (let made = before + 1; made <= revision; made++) notes.changed(made, wallMs, by);
  }
}
