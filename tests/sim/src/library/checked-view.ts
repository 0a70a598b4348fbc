import { isDeepStrictEqual } from "node:util";
import type { LiveView } from "@quorate/client";
import { KeySpace } from "@quorate/testkit/internal";
import { SimFailure } from "../sim-failure.js";
import type { Truth } from "../truth.js";

/** The value that the views' codec refuses. */
export const badValue = "not JSON";

/** Compares a view of all keys with the history that the members have applied. */
export class CheckedView {
  readonly counts = { changes: 0, lists: 0 };
  readonly #view: LiveView<string, unknown>;
  /** What an application has that copies the view once, and then applies the reported changes. */
  readonly #copy: Map<string, unknown>;
  /** The history from which the view has last heard, and the model's state in it. */
  #truth: Truth;
  #model = { space: new KeySpace(), revision: 1 };
  #failure: unknown;

  /** @param currentTruth returns the history of the cluster that runs now. */
  constructor(view: LiveView<string, unknown>, currentTruth: () => Truth) {
    this.#view = view;
    this.#copy = new Map(view);
    this.#truth = currentTruth();
    const onEvent = () => {
      if (this.#truth !== currentTruth()) this.#model = { space: new KeySpace(), revision: 1 };
      this.#truth = currentTruth();
      try {
        this.check();
      } catch (error) {
        this.#failure ??= error;
      }
    };
    view.on("change", (changes) => {
      this.counts.changes += changes.length;
      for (const change of changes) {
        if (change.type === "put") this.#copy.set(change.key, change.entry.value);
        else this.#copy.delete(change.key as string);
      }
      onEvent();
    });
    view.on("connected", () => {
      this.counts.lists += 1;
      onEvent();
    });
  }

  /** @throws SimFailure unless the view equals the store at its revision, and has done so at each of its events. */
  check(): void {
    if (this.#failure !== undefined) throw this.#failure;
    const view = this.#view;
    const model = this.#model;
    const revision = Number(view.revision);
    if (revision < model.revision) fail(`it went back from revision ${model.revision} to ${revision}`);
    if (revision > this.#truth.revision) fail(`its revision ${revision} does not exist`);
    for (const made of this.#truth.revisions.slice(model.revision - 1, revision - 1))
      for (const event of made.events) model.space.apply(event, made.revision);
    model.revision = revision;
    const stored = model.space.range({ key: "", end: "\u0100" });
    const valid = stored.filter(({ value }) => value !== badValue);
    const expected = valid.map(({ key, value, modRevision, lease }) => [
      key,
      JSON.parse(value),
      BigInt(modRevision),
      lease,
    ]);
    const found = [...view].map(([key, value]) => [key, value, view.entry(key)?.modRevision, view.entry(key)?.lease]);
    if (!isDeepStrictEqual(found, expected))
      fail(`at revision ${revision} it has ${found.join(" ")}, not ${expected.join(" ")}`);
    if (view.size !== valid.length || view.errors.length !== stored.length - valid.length)
      fail("it miscounts its keys");
    if (!isDeepStrictEqual(this.#copy, new Map(view))) fail("its changes do not add up to its content");
  }

  checkIsCurrent(truth: Truth): void {
    this.check();
    if (truth !== this.#truth || !this.#view.isConnected || this.#model.revision !== truth.revision)
      fail(`it stays at revision ${this.#view.revision} of ${truth.revision}`);
  }
}

function fail(problem: string): never {
  throw new SimFailure("exact views", problem);
}
