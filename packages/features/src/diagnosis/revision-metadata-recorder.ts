import type { Clock } from "@quorate/common";
import type { ApplyMonitor } from "@quorate/core/condition";
import type { ChangeRecorder } from "@quorate/core/contract";
import { type ApplyContext, EntryField, type EntryView } from "@quorate/state-machine";
import { type RevisionMetadataTable, leaseExpiryClient } from "./revision-metadata.js";

/** Records the time and author of each revision that this member applies promptly after its commit. */
export class RevisionMetadataRecorder implements ChangeRecorder {
  readonly #metadata: RevisionMetadataTable;
  readonly #applyMonitor: ApplyMonitor;
  readonly #clock: Clock;

  constructor(parts: { metadata: RevisionMetadataTable; applyMonitor: ApplyMonitor }, ports: { clock: Clock }) {
    this.#metadata = parts.metadata;
    this.#applyMonitor = parts.applyMonitor;
    this.#clock = ports.clock;
  }

  proposed(serial: number, client: string): void {
    this.#metadata.proposed(serial, client);
  }

  /** Called for an applied entry that has advanced the store's revision from `before` to `revision`. */
  changed(view: EntryView, context: ApplyContext, before: number, revision: number, nowMs: number): void {
    const metadata = this.#metadata;
    const { term, isReplay, isAwaited, identity } = context;
    // Entries that are replayed at startup or applied while catching up were committed at an unknown earlier time.
    const wallMs = this.#clock.wallMs();
    if (isReplay || !this.#applyMonitor.isTimely(term, nowMs, wallMs)) return;
    // Only the member whose client awaits the response knows that client.
    const client =
      view.field === EntryField.leaseWork ? leaseExpiryClient : isAwaited ? metadata.clientOf(view.serial) : "";
    const author = { user: identity?.user ?? "", client };
    metadata.checkClockJump(nowMs, wallMs);
    // An entry that ends several leases makes a revision for each.
    for (let created = before + 1; created <= revision; created++) metadata.changed(created, wallMs, author);
  }
}
