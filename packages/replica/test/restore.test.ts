// What the README recommends, and what it warns of, through a snapshot and a restart.
import { readFileSync } from "node:fs";
import { deserialize, serialize } from "node:v8";
import { describe, expect, it } from "vitest";
import { type Options, World } from "./support/world.js";

const v8 = { encode: serialize, decode: deserialize };

const jsonCopy = <Value>(value: Value): Value => JSON.parse(JSON.stringify(value));

class Account {
  balance = 0;
  add(amount: number): number {
    this.balance += amount;
    return this.balance;
  }
}

function holding<State>(
  initial: State,
  apply: (state: State, command: never) => unknown,
  rebuild = (saved: State) => saved,
) {
  let state = initial;
  return {
    apply: (command: never) => apply(state, command),
    snapshot: () => state,
    restore: (saved: State) => (state = rebuild(saved)),
  };
}

/** @returns the result of the tenth command, which follows a restart, and the warnings of both runs. */
async function throughRestart(options: () => Options, command = (_: number): unknown => 1, end = "close") {
  await using world = new World<unknown, unknown, undefined>({ names: ["a"] }, () => ({
    state: undefined,
    options: { snapshotAfterBytes: 1000, ...options() },
  }));
  const propose = (n: number) => world.run(world.get("a").replica.propose(command(n))).catch((error) => error.code);
  await world.start("a");
  for (let n = 1; n < 10; n++) await propose(n);
  await world.cluster.advance(end === "close" ? 100 : 6000);
  const { replica, warnings } = world.get("a");
  expect(replica.status().snapshotIndex).toBeGreaterThan(2);
  if (end === "close") await world.run(world.cluster.stop(world.id("a")));
  else world.crash("a", "power");
  await world.start("a");
  const result = await propose(10);
  return {
    result,
    warnings: [...warnings, ...world.get("a").warnings].map(({ code, message }) => `${code} ${message}`).join("\n"),
  };
}

describe("a restart keeps the behavior of", () => {
  const kept = { result: 10, warnings: "" };

  it("JSON, also with undefined properties and a shared frozen object", async () => {
    const constant = Object.freeze({ a: 1 });
    const options = () => ({
      machine: holding({ n: 0, none: undefined, both: [constant, constant] }, (state) => ++state.n),
    });
    expect(await throughRestart(options)).toEqual(kept);
  });

  it.each<[string, () => Options]>([
    [
      "undefined properties",
      () => ({
        machine: holding<Record<string, undefined>>({}, (all) => {
          all[`k${Object.keys(all).length}`] = undefined;
          return Object.keys(all).length;
        }),
      }),
    ],
    [
      "shared objects",
      () => ({
        machine: holding<Account[]>(Array(2).fill({ balance: 0 }), ([a, b]) => a && ++a.balance && b?.balance),
      }),
    ],
    [
      "null prototypes",
      () => ({ machine: holding(Object.assign(Object.create(null), { n: 0 }), (all) => all.constructor ?? ++all.n) }),
    ],
    [
      "frozen objects",
      () => ({
        machine: holding({ n: 0, fixed: Object.freeze({}) }, (all) => Reflect.set(all.fixed, "a", 1) || ++all.n),
      }),
    ],
  ])("%s with the default codec", async (_, options) => {
    expect(await throughRestart(options)).toEqual(kept);
  });

  it("built-in types and shared objects with node:v8", async () => {
    const options = () => {
      const dates = new Set<Date>();
      const initial = { dates, map: new Map([[1n, dates]]), bytes: Buffer.from("1"), none: Number.NaN };
      const machine = holding(initial, (state, date: Date) => {
        state.map.get(1n)?.add(new Date(date.getTime()));
        return state.dates.size * Number(state.bytes.toString());
      });
      return { machine, codec: v8, snapshotCodec: v8 };
    };
    expect(await throughRestart(options, (n) => new Date(n))).toEqual(kept);
  });

  it("a class that restore rebuilds", async () => {
    const rebuild = (saved: Account) => Object.assign(new Account(), saved);
    const options = () => ({
      machine: holding(new Account(), (account) => account.add(1), rebuild),
      snapshotCodec: v8,
    });
    expect(await throughRestart(options)).toEqual(kept);
  });

  it("a private field that snapshot copies into plain data", async () => {
    class Machine {
      #balance = 0;
      apply = (amount: number) => (this.#balance += amount);
      snapshot = () => ({ balance: this.#balance });
      restore = (saved: { balance: number }) => (this.#balance = saved.balance);
    }
    expect(await throughRestart(() => ({ machine: new Machine() }))).toEqual(kept);
  });

  it.each([false, true])("the README's streaming machine (from a copy: %s)", async (isSnapshotImmutable) => {
    const source = /```js\n(const table.*?)```/s.exec(
      readFileSync(new URL("../README.md", import.meta.url), "utf8"),
    )?.[1];
    const options = () => {
      const machine = new Function(`${source}; return machine`)();
      const snapshotStream = () => [...machine.snapshotStream()];
      return { machine: isSnapshotImmutable ? { ...machine, snapshotStream, isSnapshotImmutable } : machine };
    };
    expect(await throughRestart(options, (n) => ({ key: `k${n}`, value: { n } }))).toEqual(kept);
  });

  it("commands with their own IDs", async () => {
    const options = () => ({ machine: holding(new Set(), (ids, id) => ids.add(id).size), snapshotCodec: v8 });
    expect(await throughRestart(options, (n) => n % 9)).toEqual({ ...kept, result: 9 });
  });

  it("a state too large to be checked in full", async () => {
    const streamed: number[] = [];
    const machine = {
      apply() {},
      *snapshotStream() {
        const at = streamed.push(0) - 1;
        for (let n = 1; n <= 150; n++) {
          streamed[at] = n;
          yield Array.from({ length: 999 }, (_, item) => item);
        }
      },
      async restoreStream(records: AsyncIterable<unknown>) {
        for await (const _ of records);
      },
    };
    await using world = new World({ names: ["a"] }, () => ({ state: undefined, options: { machine } }));
    await world.start("a");
    await world.run(world.get("a").replica.propose(1));
    expect(streamed).toEqual([1, 150, 100]);
    expect(world.get("a").warnings).toEqual([]);
  });
});

describe("a restore is reported if it loses", () => {
  it.each<[string, () => Options]>([
    [
      "class instances",
      () => ({ machine: holding<Account[]>([], (all) => all.push(new Account())), snapshotCodec: v8 }),
    ],
    ["repeated references", () => ({ machine: holding([{}], (all) => all.push(all[0] as object), jsonCopy) })],
    [
      "objects without a prototype",
      () => ({ machine: holding<object[]>([], (all) => all.push(Object.create(null))), snapshotCodec: v8 }),
    ],
    [
      "values",
      () => ({
        machine: holding(
          { n: 0 },
          (state) => void state.n++,
          () => ({ n: 0 }),
        ),
      }),
    ],
  ])("%s", async (what, options) => {
    expect((await throughRestart(options)).warnings).toMatch(new RegExp(`^replica/restore-differs .*${what}`));
  });

  it.each(["close", "crash"])("state that the snapshot leaves out, after a %s", async (end) => {
    const options = () => {
      let nextId = 0;
      return { machine: holding({}, () => nextId++) };
    };
    expect((await throughRestart(options, undefined, end)).warnings).toMatch(
      /^replica\/restore-differs .*other outcomes before the restart/,
    );
  });
});
