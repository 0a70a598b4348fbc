// A steady population of Kubernetes objects, and the changes that age a store which holds it.
import { DataGenerator } from "@quorate/tests-data";

/** A put, or without a value a deletion. */
export type Change = Readonly<{ key: Buffer; value?: Buffer }>;

/** `objects` and `changes` are relative weights. `replaced` is the share of changes that delete an object and create another. */
const kinds = [
  { name: "leases", objects: 5, changes: 30, bytes: [400, 600], replaced: 0.01 },
  { name: "events", objects: 35, changes: 25, bytes: [500, 1200], replaced: 0.8 },
  { name: "pods", objects: 35, changes: 35, bytes: [2500, 14_000], replaced: 0.3 },
  { name: "secrets", objects: 15, changes: 6, bytes: [300, 8000], replaced: 0.2 },
  { name: "configmaps", objects: 10, changes: 4, bytes: [200, 100_000], replaced: 0.2 },
] as const;
type Kind = (typeof kinds)[number];

const weighted = (weight: "objects" | "changes"): Kind[] =>
  kinds.flatMap((kind) => Array<Kind>(kind[weight]).fill(kind));

export class Population {
  readonly #data = new DataGenerator(1);
  readonly #keys = new Map<Kind, Buffer[]>(kinds.map((kind) => [kind, []]));
  readonly #byChanges = weighted("changes");

  /** Creates the objects. */
  *fill(count: number): Generator<Change> {
    const byObjects = weighted("objects");
    for (let made = 0; made < count; made++) {
      const kind = byObjects[made % byObjects.length] as Kind;
      const key = this.#newKey(kind);
      this.#keys.get(kind)?.push(key);
      yield { key, value: this.#valueOf(kind) };
    }
  }

  /** Updates or replaces random objects. */
  *churn(count: number): Generator<Change> {
    for (let made = 0; made < count; made++) {
      const kind = this.#data.pick(this.#byChanges);
      const keys = this.#keys.get(kind) as Buffer[];
      const at = this.#data.int(0, keys.length - 1);
      if (this.#data.chance(kind.replaced)) {
        yield { key: keys[at] as Buffer };
        keys[at] = this.#newKey(kind);
      }
      yield { key: keys[at] as Buffer, value: this.#valueOf(kind) };
    }
  }

  #newKey({ name }: Kind): Buffer {
    return Buffer.from(`/registry/${name}/team-${this.#data.int(1, 20)}/${this.#data.bytes(10).toString("hex")}`);
  }

  /** Sizes are even on a logarithmic scale, so most objects are small. */
  #valueOf({ bytes: [min, max] }: Kind): Buffer {
    const bytes = Math.round(min * (max / min) ** (this.#data.int(0, 1000) / 1000));
    return this.#data.value({ kind: "kubernetes", bytes });
  }
}
