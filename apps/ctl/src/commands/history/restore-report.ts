import type { Forms } from "../../output/forms.js";
import { readable } from "../../output/readable.js";

/** Prints what a restore does with each key, and the totals. */
export class RestoreReport {
  readonly #print: (forms: Forms) => void;
  readonly #isDry: boolean;
  readonly #count = { restored: 0, deleted: 0, left: 0, unknown: 0, transactions: 0 };

  constructor(print: (forms: Forms) => void, options: { readonly isDry: boolean }) {
    this.#print = print;
    this.#isDry = options.isDry;
  }

  get hasLeftKeys(): boolean {
    return this.#count.left > 0;
  }

  get mayHaveWritten(): boolean {
    const { restored, deleted, unknown } = this.#count;
    return !this.#isDry && restored + deleted + unknown > 0;
  }

  committed(): void {
    this.#count.transactions += 1;
  }

  done(key: Uint8Array, what: "restored" | "deleted"): void {
    this.#tell(what, key);
  }

  left(key: Uint8Array, why: string): void {
    this.#tell("left", key, why);
  }

  unknown(key: Uint8Array): void {
    this.#tell("unknown", key, "its transaction may have been applied");
  }

  printTotals({ isComplete }: { readonly isComplete: boolean }): void {
    const { restored, deleted, left, unknown, transactions } = this.#count;
    const doubt = unknown > 0 ? `, ${unknown} unknown` : "";
    const sum = `${restored} restored, ${deleted} deleted, ${left} left as they are${doubt}`;
    const text = this.#isDry
      ? `Nothing was changed. It would be: ${sum}`
      : `${sum}${transactions > 1 ? `, in ${transactions} transactions` : ""}`;
    const stopped = isComplete ? {} : { unknown, incomplete: true };
    this.#print({
      simple: (page) => page.line(isComplete ? text : `Stopped before the end. ${text}`),
      json: () => ({ restored, deleted, left, transactions, dry_run: this.#isDry, ...stopped }),
    });
  }

  #tell(what: "restored" | "deleted" | "left" | "unknown", key: Uint8Array, why = ""): void {
    this.#count[what] += 1;
    this.#print({
      simple: (page) => page.line(`${what.padEnd(8)}  ${readable(key)}${why === "" ? "" : `: ${why}`}`),
      json: () => ({ key: Buffer.from(key).toString("base64"), what, ...(why === "" ? {} : { why }) }),
    });
  }
}
