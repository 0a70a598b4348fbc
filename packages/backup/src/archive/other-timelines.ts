// A timeline is the history of one cluster in a backup archive. A base is a copy of the database, and a segment holds
// consecutive log entries. A relation marker is an empty object whose name says how two timelines relate: "beside"
// means that one was in use while the other existed.
import type { TimelineName } from "../format/names.js";
import { StoreError } from "../store/store-error.js";
import { extentOf, type Timeline } from "./catalog.js";
import type { Base, FoundPosition } from "./find-position.js";
import {
  competitorOf,
  type TimelineExtent,
  type RelationMarker,
  readRelationMarkers,
  writeRelationMarker,
} from "./lineage.js";
import { type Archive, listObjects } from "./objects.js";

/** `isCurrent` confirms that no other member has taken over the uploads. */
type Uploader = Readonly<{ isCurrent(): Promise<boolean>; newestBase(): Base | undefined }>;

/**
 * Writes an uploader's relation markers for the other timelines of its archive, and tracks whether one competes with
 * its own.
 */
export class OtherTimelines {
  /** A timeline because of which a restore would not take the uploader's own by default. */
  competitor: string | undefined;
  readonly #ownTimeline: TimelineName;
  readonly #pendingMarkers: RelationMarker[];
  /** The first and last point of each timeline, from the last complete listing. */
  #extents = new Map<string, TimelineExtent>();

  constructor({ position, notes: markers, catalog, competitor }: FoundPosition) {
    this.#ownTimeline = position;
    this.#pendingMarkers = markers;
    this.competitor = competitor;
    this.updateFromCatalog(catalog);
  }

  updateFromCatalog(catalog: readonly Timeline[]): void {
    this.#extents = new Map(catalog.map((timeline) => [timeline.id, extentOf(timeline)]));
  }

  hasSeen(timeline: string): boolean {
    return this.#extents.has(timeline);
  }

  async writePendingMarkers(archive: Archive): Promise<void> {
    for (let marker = this.#pendingMarkers[0]; marker !== undefined; marker = this.#pendingMarkers[0]) {
      await writeRelationMarker(archive, marker);
      if (this.#pendingMarkers[0] === marker) this.#pendingMarkers.shift();
    }
  }

  /**
   * Writes a "beside" marker for each newly found timeline, and updates `competitor`. It lists only bases and markers,
   * so it can run every few seconds.
   */
  async refresh(archive: Archive, { isCurrent, newestBase }: Uploader): Promise<void> {
    await this.writePendingMarkers(archive);
    const ownId = this.#ownTimeline.timeline;
    const base = newestBase();
    // The timelines that still exist in the archive.
    const present = new Map<string, TimelineExtent>();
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
    const isAlone = [...present.keys(), ...this.#extents.keys()].every((id) => id === ownId);
    const markers = isAlone ? [] : await readRelationMarkers(archive);
    // A timeline without a base is known only from a complete listing. It still exists as long as it has markers.
    for (const [id, extent] of this.#extents) {
      const hasMarker = markers.some(({ timeline, other }) => timeline === id || other === id);
      if (!present.has(id) && hasMarker) present.set(id, { ...extent, from: undefined });
    }
    const unmarked = [...present.keys()].filter(
      (id) => id !== ownId && !markers.some(({ timeline, other }) => timeline === ownId && other === id),
    );
    if (unmarked.length > 0 && (await isCurrent())) {
      for (const other of unmarked) {
        await writeRelationMarker(archive, [this.#ownTimeline, "beside", other]);
        markers.push({ name: "", timeline: ownId, relation: "beside", other });
      }
    }
    this.competitor = competitorOf(ownId, [...present.values()], markers);
  }
}
