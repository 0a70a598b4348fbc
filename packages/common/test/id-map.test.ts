import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { IdMap } from "../src/index.js";

const byId = (entries: Map<number, number>) => [...entries].sort(([one], [other]) => one - other);

describe("IdMap", () => {
  it("behaves like a Map for dense, colliding and 48-bit ids", async () => {
    const step = fc.tuple(fc.boolean(), fc.nat(60));
    const strides = fc.constantFrom(1, 2, 3, 8, 8192, 2 ** 32);
    await fc.assert(
      fc.property(fc.nat(2 ** 31 - 1), strides, fc.array(step, { size: "large" }), (start, stride, steps) => {
        const [map, model] = [new IdMap<number>(), new Map<number, number>()];
        for (const [value, [isSet, n]] of steps.entries()) {
          const id = start * 65_535 + n * stride;
          if (isSet) {
            map.set(id, value);
            model.set(id, value);
          } else expect(map.delete(id)).toBe(model.delete(id));
          expect([map.size, map.has(id), map.get(id)]).toEqual([model.size, model.has(id), model.get(id)]);
        }
        expect([...map.entries()]).toEqual(byId(model));
      }),
    );
  });

  it("keeps a long-lived entry while later ids reuse its slot", () => {
    const map = new IdMap<string>();
    map.set(1, "watch");
    for (let id = 3; id < 100_000; id += 2) {
      map.set(id, "put");
      if (id > 801) map.delete(id - 800);
    }
    expect(map.get(1)).toBe("watch");
    expect(map.size).toBe(401);
  });

  it("holds more entries than it has slots", () => {
    const map = new IdMap<number>();
    const ids = Array.from({ length: 30_000 }, (_, id) => id);
    for (const id of ids) map.set(id, id);
    expect([...map.values()]).toEqual(ids);
    expect(ids.every((id) => map.delete(id))).toBe(true);
    expect(map.size).toBe(0);
  });

  it("leaves out entries that are deleted or added during an iteration", () => {
    const map = new IdMap<number>();
    for (const id of [1, 2, 3]) map.set(id, id);
    const seen: number[] = [];
    for (const id of map.values()) {
      seen.push(id);
      map.delete(2);
      map.set(id + 100, id + 100);
    }
    expect(seen).toEqual([1, 3]);
  });
});
