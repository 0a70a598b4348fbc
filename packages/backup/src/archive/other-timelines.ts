import type { TimelineName } from "../format/names.js";
import { StoreError } from "../store/store-error.js";
import { extentOf, type Timeline } from "./catalog.js";
import type { Base, Found } from "./find-position.js";
import { competitorOf, type Extent, type Note, readNotes, writeNote } from "./lineage.js";
import { type Archive, listObjects } from "./objects.js";

type Uploader = Readonly<{ isCurrent(): Promise<boolean>; newestBase(): Base | undefined }>;

/**
 * Writes an uploader's relation markers for the other timelines of its archive, and tracks whether one competes with
 * its own.
 */
export class OtherTimelines {
  competitor: string | undefined;
  readonly #own: TimelineName;
  readonly #pending: Note[];
  /** From the last complete listing. */
  #extents = new Map<string, Extent>();

  constructor({ position, notes, catalog, competitor }: Found) {
    this.#own = position;
    this.#pending = notes;
    this.competitor = competitor;
    this.learn(catalog);
  }

  learn(catalog: readonly Timeline[]): void {
    this.#extents = new Map(catalog.map((timeline) => [timeline.id, extentOf(timeline)]));
  }

  hasSeen(timeline: string): boolean {
    return this.#extents.has(timeline);
  }

  async writePendingNotes(archive: Archive): Promise<void> {
    for (let note = this.#pending[0]; note !== undefined; note = this.#pending[0]) {
      await writeNote(archive, note);
      if (this.#pending[0] === note) this.#pending.shift();
    }
  }

  /**
   * Writes a "beside" marker for each newly found timeline, and updates `competitor`. It lists only bases and markers,
   * so it can run every few seconds.
   */
  async meet(archive: Archive, { isCurrent, newestBase }: Uploader): Promise<void> {
    await this.writePendingNotes(archive);
    const own = this.#own.timeline;
    const base = newestBase();
    const present = new Map<string, Extent>();
    let isListed = false;
    for await (const object of listObjects(archive, "v1/base/")) {
      if (object.kind !== "base") continue;
      const { timeline: id, at, name } = object;
      const known = this.#extents.get(id);
      if (!present.has(id)) present.set(id, { id, from: known?.from ?? at, end: known?.end });
      isListed ||= name === base?.name;
    }
    if (base !== undefined && base.name === newestBase()?.name && !isListed) {
      throw new StoreError({
        code: "store/failed",
        operation: "list",
        name: base.name,
        reason: "the listing omits it",
      });
    }
    const isAlone = [...present.keys(), ...this.#extents.keys()].every((id) => id === own);
    const notes = isAlone ? [] : await readNotes(archive);
    // A timeline without a base is known only from a complete listing. It still exists as long as it has markers.
    for (const [id, extent] of this.#extents) {
      const isNoted = notes.some(({ timeline, other }) => timeline === id || other === id);
      if (!present.has(id) && isNoted) present.set(id, { ...extent, from: undefined });
    }
    const unmet = [...present.keys()].filter(
      (id) => id !== own && !notes.some(({ timeline, other }) => timeline === own && other === id),
    );
    if (unmet.length > 0 && (await isCurrent())) {
      for (const other of unmet) {
        await writeNote(archive, [this.#own, "beside", other]);
        notes.push({ name: "", timeline: own, relation: "beside", other });
      }
    }
    this.competitor = competitorOf(own, [...present.values()], notes);
  }
}
