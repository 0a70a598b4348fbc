import { type Signal, signal } from "@preact/signals";
import type { ByteString } from "@quorate/proto/internal/values";

/**
 * An unsaved edit of a value. `text` is the editor's content, and `seen` is the key's `modRevision` when the edit
 * began.
 */
export type Draft = Readonly<{
  key: ByteString;
  kind: "text" | "hex";
  text: string;
  seen: string;
  lineEnd: "\n" | "\r\n";
}>;

const storageName = "quorate-drafts";
/** Browsers limit session storage to a few megabytes. Drafts beyond this total are kept only in memory. */
const storedMax = 1_000_000;

/** The unsaved edits. They survive navigation, the failure of a member and a reload, but not a change of user. */
export class Drafts {
  readonly all: Signal<readonly Draft[]>;
  readonly #storage: Pick<Storage, "getItem" | "setItem">;

  constructor(storage: Pick<Storage, "getItem" | "setItem">) {
    this.#storage = storage;
    this.all = signal(JSON.parse(storage.getItem(storageName) ?? "[]") as readonly Draft[]);
  }

  /** The draft for a key, if there is one. */
  of(key: ByteString): Draft | undefined {
    return this.all.value.find((draft) => draft.key === key);
  }

  save(draft: Draft): void {
    this.#set([...this.all.value.filter(({ key }) => key !== draft.key), draft]);
  }

  discard(key: ByteString): void {
    this.#set(this.all.value.filter((draft) => draft.key !== key));
  }

  clear(): void {
    this.#set([]);
  }

  #set(drafts: readonly Draft[]): void {
    this.all.value = drafts;
    let capacityLeft = storedMax;
    const stored = drafts.filter(({ text }) => {
      const fits = text.length <= capacityLeft;
      if (fits) capacityLeft -= text.length;
      return fits;
    });
    this.#storage.setItem(storageName, JSON.stringify(stored));
  }
}
