// The rule of the default codec: a state comes back from a snapshot the same in every respect that a program can observe,
// or is refused with an error.
import { isProxy } from "node:util/types";
import { SimulatedRandom } from "@quorate/testkit";
import { expect, it } from "vitest";
import { toSnapshotCodec } from "../src/snapshot-codec.js";
import { createLists, fill, fillPastSnapshots } from "./support/list-world.js";

const seed = Number(process.env.SEED ?? 1);
const runs = Number(process.env.RUNS ?? 1500);
const { createEncoder, createDecoder } = toSnapshotCodec();
const encodeAll = (records: readonly unknown[]): Uint8Array[] => records.map(createEncoder());

/** Everything that reflection shows of the values, as a flat list. An object that occurs again is its first position. */
function observe(values: readonly unknown[]): unknown[] {
  const facts: unknown[] = [];
  const seen = new Map<unknown, number>();
  const visit = (value: unknown): void => {
    if (typeof value !== "object" || value === null)
      return void facts.push(Object.is(value, -0) ? "minus zero" : value);
    if (seen.has(value)) return void facts.push("again", seen.get(value));
    seen.set(value, seen.size);
    facts.push(Object.getPrototypeOf(value), Array.isArray(value), Object.isExtensible(value), isProxy(value));
    for (const key of Reflect.ownKeys(value)) {
      const { value: part, ...attributes } = Object.getOwnPropertyDescriptor(value, key) as PropertyDescriptor;
      facts.push(key, ...Object.entries(attributes).flat());
      visit(part);
    }
    facts.push("end");
  };
  for (const value of values) visit(value);
  return facts;
}

const primitives = [null, true, 0, -0, 1e21, 5e-324, 2 ** 53, "", " ", "\t\r\t\r", "\ud800", "ä\0\u2028😀", "\ufeff"];
const keys = ["b", "a", "", "0", "7", "-1", "__proto__", "toJSON", "constructor", "length", "\udc00"];
const locks: readonly ((object: object) => unknown)[] = [Object.freeze, Object.seal, Object.preventExtensions];
const define = (attributes: PropertyDescriptor, object: object = {}, key = "a"): object =>
  Object.defineProperty(object, key, { enumerable: true, configurable: true, ...attributes });
const refused: Readonly<Record<string, () => unknown>> = {
  "is NaN": () => Number.NaN,
  "is -Infinity": () => Number.NEGATIVE_INFINITY,
  BigInt: () => 1n,
  "is a symbol": () => Symbol(),
  "is a function": () => () => {},
  "[1] is undefined": () => [1, undefined],
  "[0] is undefined": () => new Array(2),
  ...Object.fromEntries(
    [Map, Set, Date, Error, RegExp, Uint8Array, Float64Array, ArrayBuffer, Boolean, class Account {}].map((Class) => [
      `is an instance of ${Class.name}`,
      () => new (Class as new () => unknown)(),
    ]),
  ),
  "is an instance of Buffer": () => Buffer.of(1),
  "is an instance of Object": () => Object.create({ inherited: 1 }),
  "has a method toJSON": () => ({ toJSON: () => 1 }),
  "is an array with named properties": () => Object.assign([1], { name: 1 }),
  "is an array with a read-only length": () => Object.defineProperty([1], "length", { writable: false }),
  "has the key Symbol(s)": () => ({ [Symbol("s")]: 1 }),
  ".a is a hidden property": () => define({ value: 1, writable: true, enumerable: false }),
  ".a has a getter": () => define({ get: () => 1 }),
  ".b has a getter or setter": () => define({ set() {} }, {}, "b"),
  "[0] has a getter": () => define({ get: () => 1 }, [], "0"),
  ".a is read-only": () => define({ value: 1 }),
  "[0] is read-only or permanent": () => define({ value: 1, writable: true, configurable: false }, [], "0"),
  "is a proxy": () => new Proxy({}, {}),
  "is raw JSON": () => (JSON as unknown as { rawJSON(text: string): unknown }).rawJSON("1"),
  circular: () => {
    const cycle: unknown[] = [];
    return Object.assign(cycle, [cycle]);
  },
};

/** Draws the records of one snapshot, and says whether they contain something that the codec may refuse. */
function draw(random: SimulatedRandom): { records: unknown[]; mayBeRefused: boolean } {
  let mayBeRefused = false;
  const earlier: object[] = [];
  /** The frozen objects of earlier records, which any record may use again. */
  const constants: object[] = [];
  let made: object[] = [];
  const part = (depth: number): unknown => {
    if (random.chance(0.015)) {
      mayBeRefused = true;
      return earlier.length > 0 && random.chance(0.5) ? random.pick(earlier) : random.pick(Object.values(refused))();
    }
    if (constants.length > 0 && random.chance(0.1)) return random.pick(constants);
    if (made.length > 0 && random.chance(0.1)) return random.pick(made);
    if (depth === 0 || random.chance(0.25)) return random.pick(primitives);
    const chosen = Array.from({ length: random.integer(0, 4) }, () => random.pick(keys));
    const object: object = random.chance(0.4)
      ? chosen.map(() => part(depth - 1))
      : Object.fromEntries([...new Set(chosen)].map((key) => [key, random.chance(0.2) ? undefined : part(depth - 1)]));
    if (!Array.isArray(object) && random.chance(0.15)) Object.setPrototypeOf(object, null);
    if (random.chance(0.2)) random.pick(locks)(object);
    made.push(object);
    return object;
  };
  const records = Array.from({ length: random.integer(1, 4) }, () => {
    earlier.push(...made);
    constants.push(...made.filter((object) => !Array.isArray(object) && Object.isFrozen(object)));
    made = [];
    return part(4);
  });
  return { records, mayBeRefused };
}

it(`restores a state exactly or refuses it, with SEED=${seed}`, () => {
  const random = new SimulatedRandom(seed);
  let refusals = 0;
  for (let run = 0; run < runs; run++) {
    const { records, mayBeRefused } = draw(random);
    let encoded: Uint8Array[];
    try {
      encoded = encodeAll(records);
    } catch (error) {
      if (!mayBeRefused) throw error;
      expect(error).toMatchObject({ code: "argument/invalid" });
      refusals++;
      continue;
    }
    const [saved, restored] = [observe(records), observe(encoded.map(createDecoder()))];
    const at = saved.findIndex((fact, index) => fact !== restored[index]);
    expect([at, restored.length], `run ${run}: ${JSON.stringify(records)}`).toEqual([-1, saved.length]);
    // Versions up to 0.7.0 read a record with JSON.parse.
    const parsed = encoded.map((bytes) => JSON.parse(Buffer.from(bytes).toString()));
    expect(JSON.stringify(parsed)).toBe(JSON.stringify(records));
  }
  expect(Math.min(refusals, runs - refusals)).toBeGreaterThan(runs / 20);
});

it.each(Object.entries(refused))("names the path and the cause of a refusal: %s", (problem, make) => {
  const path = /BigInt|circular/.test(problem) ? "" : `value.list[0]${/^[.[]/.test(problem) ? "" : " "}`;
  expect(() => encodeAll([{ list: [make()] }])).toThrow(`${path}${problem}`);
});

it("refuses an object that two records share, but not one that two snapshots do", () => {
  const shared = {};
  expect(() => encodeAll([[shared], 1, { a: shared }])).toThrow("value.a is also in an earlier record");
  expect(encodeAll([shared])).toEqual(encodeAll([shared]));
});

it("keeps a frozen object that several records share", () => {
  const none = Object.freeze([]);
  const defaults = Object.freeze({ tags: none, limits: { size: 1 } });
  const records = [["ann", defaults], ["bob", { tags: none, again: none }], defaults, { a: [defaults], b: defaults }];
  expect(observe(encodeAll(records).map(createDecoder()))).toEqual(observe(records));
});

it.each<PropertyKey>(["name", Symbol("name"), Symbol.for("nodejs.util.inspect.custom")])(
  "refuses a long array with the hidden property %s",
  (key) => {
    const list = Array.from({ length: 1000 }, (_, index) => index);
    expect(createDecoder()(createEncoder()(list))).toEqual(list);
    Object.defineProperty(list, key, { value: 1 });
    expect(() => encodeAll([list])).toThrow("is an array with named properties");
  },
);

it("writes plain data as plain JSON, and reads JSON that ends with white space", () => {
  const state = { a: [1, { b: null }] };
  expect(Buffer.from(createEncoder()(state)).toString()).toBe(JSON.stringify(state));
  expect(createDecoder()(Buffer.from(`${JSON.stringify(state, undefined, 2)}\r\n`))).toEqual(state);
});

it("reads a stored record with every kind of structure", () => {
  const stored = Buffer.from(
    "eyJhIjpbeyJuIjoxfV0sImIiOlt7Im4iOjF9XSwiYmFyZSI6e319CQ0JDQ0KCQkNCg0JCiAKIAkJDQkKIAogCgoNIA0KCQkNCgkJICANICANCiAKIAogCg0KCQ0NCgkKDQoJCQkKCQogCiAJDQkJCQ0JCSANCiAKIAogCiANCQogCiAKCg0gDQoJCQ0KCQkKIAogCiAKCQogCiAgDQogCSANIAkNCQkJDQkJCQ0NCSANCiANCg0JCiAKICANCgkKIAogCgoNIA0gDSAJDQ0JIA0KIA0KDQkKIAogCiAKCQogCiAKCg0gCSANICANCiAKIAogIA0KCQogCiAKCg0gDSANIAkNDQkgDQogDQoNCQogCiAgDQoJCiAKIAoKDSAKIA0gCQ0NCQkNCQk=",
    "base64",
  );
  const shared = Object.freeze([Object.seal({ n: 1 })]);
  const state = { none: undefined, a: shared, b: shared, bare: Object.preventExtensions(Object.create(null)) };
  expect(observe([createDecoder()(stored)])).toEqual(observe([state]));
});

it("gives a member that receives a snapshot, or adopts a state, the same state as the others", async () => {
  await using world = createLists((state) => {
    let seats: Record<string, undefined> = {};
    const apply = (): void => {
      seats[`seat ${Object.keys(seats).length}`] = undefined;
      state.items = Object.keys(seats);
    };
    const restore = (saved: typeof seats): void => {
      seats = saved;
      state.items = Object.keys(seats);
      state.restores++;
    };
    return { options: { snapshotAfterBytes: 1000, machine: { apply, snapshot: () => seats, restore } } };
  });
  await world.start("a", "b", "c");
  const [leader, follower, absent] = await world.roles();
  const countAt = (name: string) => world.run(world.get(name).replica.read(() => world.get(name).state.items.length));
  world.crash(absent);
  await fillPastSnapshots(world, leader, 60);
  await world.start(absent);
  expect([await countAt(absent), world.get(absent).state.restores]).toEqual([60, 2]);
  await world.run(world.get(leader).replica.adoptState(absent));
  await fill(world, leader, 1);
  expect([await countAt(leader), await countAt(follower), await countAt(absent)]).toEqual([61, 61, 61]);
});
