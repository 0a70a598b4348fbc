import type { Forms } from "../../output/forms.js";
import { printableText } from "../../output/printable-text.js";
import { latin1 } from "./remembered-keys.js";

type Write = { readonly key: Uint8Array };

/** Prints what a restore does with each key, and the totals. A key that is "left" does not have the requested state. */
export class RestoreReport {
  readonly #print: (forms: Forms) => void;
  readonly #isDryRun: boolean;
  /** The number of keys with each outcome, and the number of committed transactions. */
  readonly #count = { restored: 0, deleted: 0, left: 0, unknown: 0, transactions: 0 };
  readonly #leftKeys = new Set<string>();
  #skipped = 0;
  #mayHaveWritten = false;
  /** The writes of the transaction whose response is awaited. */
  #pending: readonly Write[] = [];
  #hasEnded = false;

  constructor(print: (forms: Forms) => void, options: { readonly isDryRun: boolean }) {
    this.#print = print;
    this.#isDryRun = options.isDryRun;
  }

  /** The number of keys that should have been written and were not. */
  get skippedKeys(): number {
    return this.#skipped;
  }

  get mayHaveWritten(): boolean {
    return this.#mayHaveWritten || this.#pending.length > 0;
  }

  hasLeft(key: Uint8Array): boolean {
    return this.#leftKeys.has(latin1(key));
  }

  /** Awaits a transaction. If the restore ends meanwhile, the outcome of its writes is unknown. */
  async during<T>(writes: readonly Write[], transaction: Promise<T>): Promise<T> {
    this.#pending = writes;
    try {
      return await transaction;
    } finally {
      this.#pending = [];
    }
  }

  /** Counts a committed transaction. */
  committed({ hasChangedKeys }: { readonly hasChangedKeys: boolean }): void {
    this.#count.transactions += 1;
    this.#mayHaveWritten ||= hasChangedKeys;
  }

  done(key: Uint8Array, what: "restored" | "deleted"): void {
    this.#record(what, key);
  }

  /** Reports a key that the restore was not meant to write. */
  left(key: Uint8Array, why: string): void {
    this.#leftKeys.add(latin1(key));
    this.#record("left", key, why);
  }

  /** Reports a key that the restore should have written, which makes the restore incomplete. */
  skipped(key: Uint8Array, why: string): void {
    this.#skipped += 1;
    this.left(key, why);
  }

  /** Reports a key whose transaction failed in a way that leaves open whether it was applied. */
  unknown(key: Uint8Array): void {
    this.#mayHaveWritten = true;
    this.#record("unknown", key, "its transaction may have been applied");
  }

  printTotals({ isComplete }: { readonly isComplete: boolean }): void {
    for (const { key } of this.#pending) this.unknown(key);
    this.#hasEnded = true;
    const { restored, deleted, left, unknown, transactions } = this.#count;
    const unknownText = unknown > 0 ? `, ${unknown} unknown` : "";
    const sum = `${restored} restored, ${deleted} deleted, ${left} left as they are${unknownText}`;
    const text = this.#isDryRun
      ? `Nothing was changed. It would be: ${sum}`
      : `${sum}${transactions > 1 ? `, in ${transactions} transactions` : ""}`;
    const stopped = isComplete ? {} : { unknown, incomplete: true };
    this.#print({
      simple: (page) => page.line(isComplete ? text : `Stopped before the end. ${text}`),
      json: () => ({ restored, deleted, left, transactions, dry_run: this.#isDryRun, ...stopped }),
    });
  }

  #record(what: "restored" | "deleted" | "left" | "unknown", key: Uint8Array, why = ""): void {
    if (this.#hasEnded) return; // An abandoned request has failed.
    this.#count[what] += 1;
    this.#print({
      simple: (page) => page.line(`${what.padEnd(8)}  ${printableText(key)}${why === "" ? "" : `: ${why}`}`),
      json: () => ({ key: Buffer.from(key).toString("base64"), what, ...(why === "" ? {} : { why }) }),
    });
  }
}
