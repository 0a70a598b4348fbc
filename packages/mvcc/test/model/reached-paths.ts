import { vi } from "vitest";
import { BackendExecutor } from "../../src/backend/executor.js";
import { Partitions } from "../../src/backend/format/partitions.js";
import { BlockFile } from "../../src/cache/block-file.js";
import { InFlightRecords } from "../../src/cache/in-flight-records.js";
import { BackendView } from "../../src/read/backend-view.js";
import { Block } from "../../src/record/block.js";

/** Paths that a history reaches only with enough keys, large values or the right order of operations. */
export type Path =
  | "fence split"
  | "fence join"
  | "large record"
  | "block renewal"
  | "range in a queued block"
  | "lookup in a queued block"
  | "compressed record with a lease"
  | "count from the history"
  | "large write"
  | "compaction by rewrite"
  | "piece"
  | "live backup"
  | "install"
  | "format upgrade"
  | "mirror read"
  | "snapshot read across a compaction";

/** Collects the paths that histories have reached. Those that no result reveals are seen by spies on the store's classes. */
export class ReachedPaths extends Set<Path> {
  readonly #splice = vi.spyOn(Partitions.prototype, "splice").mock;
  readonly #largeRead = vi.spyOn(InFlightRecords.prototype, "add").mock;
  readonly #chunk = vi.spyOn(BackendView.prototype, "verifyLocated").mock;
  readonly #renewal = vi.spyOn(Block.prototype, "merge").mock;
  readonly #rewrite = vi.spyOn(BackendExecutor.prototype, "run").mock;
  readonly #load = vi.spyOn(BlockFile.prototype, "load").mock;
  readonly #find = vi.spyOn(BlockFile.prototype, "find").mock;

  constructor() {
    super();
    const { changeSince } = BackendView.prototype;
    const reached = this;
    // A count races this against a walk over the keys, so only its end shows that its result was used.
    vi.spyOn(BackendView.prototype, "changeSince").mockImplementation(function* (this: BackendView, ...parameters) {
      const change = yield* changeSince.apply(this, parameters);
      reached.add("count from the history");
      return change;
    });
  }

  /** Call it after each history: the spies keep all arguments and results until then. */
  collect(): void {
    for (const [{ remove }] of this.#splice.calls) this.add(remove === 1 ? "fence split" : "fence join");
    if (this.#largeRead.calls.length > 0) this.add("large record");
    if (this.#chunk.calls.length > 0) this.add("piece");
    if (this.#renewal.calls.length > 0) this.add("block renewal");
    if (this.#load.results.some(({ value }) => value)) this.add("range in a queued block");
    if (this.#find.results.some(({ value }) => value)) this.add("lookup in a queued block");
    if (this.#rewrite.results.some(({ value }) => value?.rewrite?.kind === "complete" && value.removed > 0))
      this.add("compaction by rewrite");
    vi.clearAllMocks();
  }
}
