import type { Forms } from "../../output/forms.js";
import { printableText } from "../../output/printable-text.js";

/** Prints what a restore does with each key, and the totals. A key that is "left" was skipped, and stays as it is. */
export class RestoreReport {
  readonly #print: (forms: Forms) => void;
  readonly #isDryRun: boolean;
  /** The number of keys with each outcome, and the number of committed transactions. */
  readonly #count = { restored: 0, deleted: 0, left: 0, unknown: 0, transactions: 0 };

  constructor(print: (forms: Forms) => void, options: { readonly isDryRun: boolean }) {
    this.#print = print;
    this.#isDryRun = options.isDryRun;
  }

  get hasSkippedKeys(): boolean {
    return this.#count.left > 0;
  }

  get mayHaveWritten(): boolean {
    const { restored, deleted, unknown } = this.#count;
    return !this.#isDryRun && restored + deleted + unknown > 0;
  }

  /** Counts a committed transaction. */
  committed(): void {
    this.#count.transactions += 1;
  }

  done(key: Uint8Array, what: "restored" | "deleted"): void {
    this.#record(what, key);
  }

  left(key: Uint8Array, why: string): void {
    this.#record("left", key, why);
  }

  /** Reports a key whose transaction failed in a way that leaves open whether it was applied. */
  unknown(key: Uint8Array): void {
    this.#record("unknown", key, "its transaction may have been applied");
  }

  printTotals({ isComplete }: { readonly isComplete: boolean }): void {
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
    this.#count[what] += 1;
    this.#print({
      simple: (page) => page.line(`${what.padEnd(8)}  ${printableText(key)}${why === "" ? "" : `: ${why}`}`),
      json: () => ({ key: Buffer.from(key).toString("base64"), what, ...(why === "" ? {} : { why }) }),
    });
  }
}
