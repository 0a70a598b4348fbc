// The client library's keyspaces against a model, on a real member: each method and option, over each
// codec and prefix, alone and mixed in transactions. QUORATE_BINARY=etcd checks the model itself,
// with a release before 3.7, whose keys-only reads return leases.
import {
  between,
  type Client,
  createClient,
  everything,
  from,
  nested,
  type Operation,
  prefix,
  type ReadOptions,
} from "@quorate/client";
import { Cluster } from "@quorate/tests-harness";
import { expect, it } from "vitest";
import { type Space, samples, spacesOf } from "./model/spaces.js";
import { entryOf, ModelStore, order, type Selector } from "./model/store.js";

const seed = Number(process.env.SEED ?? 1);
const rounds = Number(process.env.ROUNDS ?? 1);
const leaseId = 7n;
const methods = ["put", "touch", "get", "read", "delete"] as const;

/** A request as a call, as a step of a transaction, and in the model. */
type Step = Readonly<{ call(): Promise<unknown>; op: Operation<unknown>; model(): unknown }>;

class Run {
  readonly store = new ModelStore();
  readonly used = new Set<string>();
  readonly client: Client;
  readonly spaces: Space[];
  readonly #keys: string[];
  #state = Math.imul(seed, 0x9e3779b1);

  constructor(client: Client) {
    this.client = client;
    this.spaces = spacesOf(client);
    this.#keys = [...new Set(this.spaces.flatMap(({ head }) => samples.map((tail) => head + tail)))];
  }

  pick<const T>(choices: readonly T[]): T {
    this.#state = (Math.imul(this.#state, 1664525) + 1013904223) >>> 0;
    return choices[Math.floor((this.#state / 2 ** 32) * choices.length)] as T;
  }

  /** A random third of the options. */
  some<const T extends object>(method: string, options: T): Partial<T> {
    const chosen = Object.entries(options).filter(() => this.pick([true, false, false]));
    for (const [name] of chosen) this.used.add(`${method} ${name}`);
    return Object.fromEntries(chosen) as Partial<T>;
  }

  revision(): bigint {
    return this.pick(this.store.changes.slice(-100))?.revision ?? 1n;
  }

  /** Often the same keys through other codecs. */
  neighbor({ head }: Space): Space {
    return this.pick(this.pick([this.spaces, this.spaces.filter((space) => space.head === head)]));
  }

  target({ head, key }: Space): [target: unknown, selects: Selector] {
    const [one, other] = [this.pick(samples), this.pick(samples)];
    const [low, high] = one < other ? [one, other] : [other, one];
    const [target, has] = this.pick<[unknown, Selector]>([
      [key.of(one), (tail) => tail === one],
      [prefix(key.of(one)), (tail) => tail.startsWith(one)],
      low === high
        ? [everything, () => true]
        : [between(key.of(low), key.of(high)), (tail) => low <= tail && tail < high],
      [from(key.of(one)), (tail) => tail >= one],
      [everything, () => true],
    ]);
    return [target, (whole) => whole.startsWith(head) && has(whole.slice(head.length))];
  }

  readOptions(): ReadOptions {
    const sort = {
      by: this.pick(["key", "version", "create", "mod", "value"]),
      order: this.pick(["ascend", "descend"]),
    };
    const [revision, bound] = [this.revision(), this.revision()];
    const rare = this.pick([
      { minModRevision: bound },
      { maxModRevision: bound },
      { minCreateRevision: bound },
      { maxCreateRevision: bound },
      { countOnly: true },
    ]);
    return this.some("read", { revision, sort, serializable: true, limit: 2, keysOnly: true, ...rare });
  }

  /** @param written the keys that the transaction writes so far. A second write to one becomes a read. */
  step(space: Space, method: (typeof methods)[number], written = new Set<string>()): Step {
    const { store } = this;
    const { real } = space;
    const [tail, raw] = [this.pick(samples), this.pick(samples)];
    const [key, value, whole] = [space.key.of(tail), space.value.of(raw), space.head + tail];
    const isKey: Selector = (one) => one === whole;
    const [target, selects] = this.target(space);
    if (method === "get") {
      const options = this.some(method, { revision: this.revision(), keysOnly: true, serializable: true });
      return {
        call: () => real.get(key, options),
        op: real.op.get(key, options),
        model: () => store.read(space, isKey, options).entries[0],
      };
    }
    const keys = this.#keys.filter(method === "delete" ? selects : isKey);
    if (method === "read" || keys.some((one) => written.has(one))) {
      const options = this.readOptions();
      return {
        call: () => real.read(target, options),
        op: real.op.read(target, options),
        model: () => store.read(space, selects, options),
      };
    }
    for (const one of keys) written.add(one);
    if (method === "delete") {
      const options = this.some(method, { previous: true });
      return {
        call: () => real.delete(target, options),
        op: real.op.delete(target, options),
        model: () => store.delete(space, selects, options.previous),
      };
    }
    const exists = store.rows(isKey).length > 0;
    const isTouch = method === "touch" && exists;
    const lease = exists && this.pick([true, false]) ? { keepLease: true } : { lease: leaseId };
    const options = this.some(isTouch ? "touch" : "put", { previous: true, ...lease });
    return {
      call: () => (isTouch ? real.touch(key, options) : real.put(key, value, options)),
      op: isTouch ? real.op.touch(key, options) : real.op.put(key, value, options),
      model: () => store.put(space, whole, isTouch ? undefined : raw, options),
    };
  }

  condition(space: Space) {
    const { compare } = space.real;
    const [target, selects] = this.target(space);
    const rows = this.store.rows(selects);
    const [relation, sign] = this.pick([
      ["=", [0]],
      ["!=", [-1, 1]],
      ["<", [-1]],
      [">", [1]],
    ]);
    const holds = (a: string | bigint, b: string | bigint) => sign.some((one) => one === order(a, b));
    const field = this.pick(["exists", "missing", "value", "version", "createRevision", "modRevision", "lease"]);
    const raw = this.pick(samples);
    this.used.add(`compare ${field}`);
    if (field === "missing") return { real: compare.missing(target), isMet: rows.length === 0 };
    if (field === "exists")
      return {
        real: compare.exists(space.key.of(raw)),
        isMet: this.store.rows((key) => key === space.head + raw).length > 0,
      };
    if (field === "value") {
      const isMet = rows.length > 0 && rows.every(({ value }) => holds(value, raw));
      return { real: compare.value(target, relation, space.value.of(raw)), isMet };
    }
    const stored = rows.length === 0 ? [0n] : rows.map((row) => row[field]);
    const number = this.pick([...stored, 1n]);
    return { real: compare[field](target, relation, number), isMet: stored.every((one) => holds(one, number)) };
  }

  txn(space: Space, written = new Set<string>(), isNested = false): Step {
    const { real, isMet } = this.condition(space);
    const branch = () => [
      ...[space, this.neighbor(space)].map((one) => this.step(one, this.pick([...methods, "put"]), written)),
      ...(isNested ? [] : [this.txn(this.neighbor(space), written, true)]),
    ];
    const [success, failure] = [branch(), branch()];
    const txn = { if: [real], success: success.map(({ op }) => op), failure: failure.map(({ op }) => op) };
    const model = () => ({ succeeded: isMet, results: (isMet ? success : failure).map((step) => step.model()) });
    return { call: () => this.client.txn(txn), op: nested(txn), model };
  }

  async check({ call, model }: Step): Promise<void> {
    expect([await call()]).toMatchObject([model()]);
    this.store.commit();
  }

  async transact(space: Space): Promise<void> {
    const writes = new Map<string, { raw: string | undefined; options: { lease?: bigint } }>();
    const tails = [this.pick(samples), this.pick(samples)];
    await this.client.transact(async (view) => {
      for (let count = 0; count < 8; count++) {
        const { real, head, key, value } = this.neighbor(space);
        const [tail, raw, method] = [
          this.pick(tails),
          this.pick(samples),
          this.pick(["get", "get", "put", "put", "delete"]),
        ];
        const options = method === "put" ? this.some("view.put", { lease: leaseId }) : {};
        if (method === "get") {
          const now = (writes.get(head + tail) ?? { raw: this.store.rows((one) => one === head + tail)[0]?.value }).raw;
          const found = await view.get(real, key.of(tail));
          expect(found).toEqual(now && value.of(now));
          if (found instanceof Uint8Array) found.fill(0);
          continue;
        }
        if (method === "put") view.put(real, key.of(tail), value.of(raw), options);
        else view.delete(real, key.of(tail));
        writes.set(head + tail, { raw: method === "put" ? raw : undefined, options });
      }
    });
    for (const [key, { raw, options }] of writes) {
      if (raw === undefined) this.store.delete(space, (one) => one === key);
      else this.store.put(space, key, raw, options);
    }
    this.store.commit();
  }

  async walk(space: Space): Promise<void> {
    const { real } = space;
    const [target, selects] = this.target(space);
    const options = this.some("walk", { revision: this.revision(), serializable: true, keysOnly: true, pageSize: 2 });
    const { entries, count } = this.store.read(space, selects, options);
    const found: unknown[][] = [[], [], []];
    for await (const page of real.pages(target, options)) found[0]?.push(...page.entries);
    for await (const entry of real.entries(target, options)) found[1]?.push(entry);
    for await (const entry of real.stream(target, options)) found[2]?.push(entry);
    expect(found).toMatchObject([entries, entries, entries]);
    expect(await real.count(target, options)).toBe(count);
  }

  /** @returns a check of all events since now, or since an earlier revision. */
  async watch(space: Space): Promise<() => Promise<void>> {
    const [target, selects] = this.target(space);
    const all = { startRevision: this.revision(), only: this.pick(["put", "delete"]), bufferedEventsMax: 1 };
    const options = this.some("watch", { ...all, previous: true, progress: true, fragment: true });
    const start = options.startRevision ?? this.store.revision + 1n;
    const watch = space.real.watch(target, options);
    await watch.ready;
    return async () => {
      const events = watch[Symbol.asyncIterator]();
      for (const { key, revision, row, before } of this.store.changes) {
        const type = row === undefined ? "delete" : "put";
        if (revision < start || !selects(key) || (options.only ?? type) !== type) continue;
        expect((await events.next()).value).toEqual({
          ...{ type, revision, key: space.key.of(key.slice(space.head.length)) },
          ...(row && { entry: entryOf(space, row), isCreate: before === undefined }),
          previous: options.previous ? entryOf(space, before) : undefined,
        });
      }
      watch.cancel();
      expect((await events.next()).value).toBeUndefined();
    };
  }

  async exercise(space: Space): Promise<void> {
    const checkEvents = await this.watch(space);
    for (const method of ["put", "put"] as const) await this.check(this.step(space, method));
    await this.walk(space);
    await this.transact(space);
    await this.check(this.txn(space));
    for (const method of methods) await this.check(this.step(space, method));
    await checkEvents();
    const whole = this.spaces[0] as Space;
    expect(await whole.real.read(everything)).toMatchObject(this.store.read(whole, () => true, {}));
  }
}

it(`answers as the model does, with SEED=${seed}`, async () => {
  await using cluster = await new Cluster({ size: 1 }).launch();
  await using client = createClient({ endpoints: cluster.members.map(({ clientPort }) => `127.0.0.1:${clientPort}`) });
  await client.leases.grant(100_000, { id: leaseId });
  const run = new Run(client);
  for (const left = Array.from({ length: rounds }, () => run.spaces).flat(); left.length > 0;) {
    const [space] = left.splice(left.indexOf(run.pick(left)), 1) as [Space];
    await run.exercise(space).catch((cause) => Promise.reject(new Error(`in the keyspace ${space.name}`, { cause })));
  }
  const counts: Record<string, number> = {};
  for (const [method = ""] of [...run.used].map((one) => one.split(" "))) counts[method] = (counts[method] ?? 0) + 1;
  expect(counts).toEqual({
    get: 3,
    read: 10,
    put: 3,
    touch: 3,
    delete: 1,
    compare: 7,
    "view.put": 1,
    walk: 4,
    watch: 6,
  });
}, 600_000);
