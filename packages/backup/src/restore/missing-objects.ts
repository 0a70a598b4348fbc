import { isBelowFloor, type Timeline } from "../archive/catalog.js";
import { type Archive, readHead } from "../archive/objects.js";
import type { Metadata } from "../format/content.js";
import { parseName } from "../format/names.js";

/** Tells a lost object from a recorded gap: each object names the segment and the base before it. */
export class References {
  readonly #archive: Archive;
  readonly #floor: number;
  readonly #known: Set<string>;

  constructor(archive: Archive, { ranges, unreachable, floor }: Timeline) {
    this.#archive = archive;
    this.#floor = floor?.index ?? -1;
    const objects = [...ranges.flatMap(({ bases, segments }) => [...bases, ...segments]), ...unreachable];
    this.#known = new Set(objects.map(({ name }) => name));
  }

  /** @throws ArchiveError "archive/missing", once for each lost object. */
  async check({ previous, base }: Metadata): Promise<void> {
    for (const name of [previous, base]) {
      const object = name === undefined || this.#known.has(name) ? undefined : parseName(name);
      if (object === undefined || object.kind === "floor" || isBelowFloor(object, this.#floor)) continue;
      this.#known.add(object.name);
      // A listing is no snapshot: the object may have been completed while it ran.
      await readHead(this.#archive, object.name);
    }
  }
}
