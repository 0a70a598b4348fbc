import type { MemberId } from "@quorate/common";
import type { WitnessClient } from "./witness-client.js";

/**
 * Remembers that this member and its peer see different stores at the URL of their witness. That is written as a marker
 * object into the store that this member sees, so it outlasts a restart, and no longer applies once the member is
 * directed to the other store.
 */
export class StoreMismatch {
  readonly #client: WitnessClient;
  readonly #name: string;
  /** The peer's ID, or empty. */
  #text = "";
  /** The marker's content in the store. Undefined until it has been read. */
  #stored: string | undefined;
  #isSaving = false;

  constructor(client: WitnessClient, self: MemberId) {
    this.#client = client;
    this.#name = `${client.address.id}/mismatch-${self.toString(16)}`;
  }

  /** A marker about a peer that has since been replaced does not count. */
  isKnown(peer: MemberId | undefined): boolean {
    return this.#text === peer?.toString(16);
  }

  /** Reads the marker that an earlier process has left, once. */
  async load(): Promise<void> {
    if (this.#stored !== undefined) return;
    const text = Buffer.from((await this.#client.read(this.#name)) ?? []).toString();
    if (this.#stored === undefined) this.#text = this.#stored = text.trim();
  }

  /** Call it only after `load`. Undefined means that both see the same store. Each call repeats a failed write. */
  set(peer: MemberId | undefined): void {
    this.#text = peer?.toString(16) ?? "";
    void this.save();
  }

  /** It never rejects, because the value in memory is enough until the next restart. */
  async save(): Promise<void> {
    const text = this.#text;
    if (this.#isSaving || text === (this.#stored ?? text)) return;
    this.#isSaving = true;
    const isSaved = await this.#client.replace(this.#name, Buffer.from(`${text}\n`)).then(
      () => true,
      () => false,
    );
    this.#isSaving = false;
    // A failed write may have taken effect, so the next one must be made whatever its content is.
    this.#stored = isSaved ? text : "unknown";
    if (isSaved) await this.save();
  }
}
