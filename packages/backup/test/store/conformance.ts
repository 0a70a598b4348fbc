import { createHash, randomBytes } from "node:crypto";
import { expect, it } from "vitest";
import { type ConditionalStore, StoreError } from "../../src/index.js";

type Store = Omit<ConditionalStore, "identify">;

const text = (value: string): Uint8Array => Buffer.from(value);
const digest = (bytes: Uint8Array): string => createHash("sha256").update(bytes).digest("hex");

export async function read(store: Store, name: string): Promise<Buffer> {
  const chunks = [];
  for await (const chunk of store.get(name)) chunks.push(chunk);
  return Buffer.concat(chunks);
}

export async function names(store: Store, prefix = ""): Promise<string[]> {
  const found = [];
  for await (const { name, bytes } of store.list(prefix)) found.push(`${name}:${bytes}`);
  return found.sort();
}

export async function* chunks(bytes: Uint8Array, atEnd?: () => unknown): AsyncGenerator<Uint8Array> {
  for (let at = 0; at < bytes.length; at += 1_000_003) yield bytes.subarray(at, at + 1_000_003);
  await atEnd?.();
}

/** The behaviour of every `Store`. @param open returns an empty store. */
export function objectStoreConformance(open: () => Store): void {
  it("lists nothing at first", async () => {
    expect(await names(open())).toEqual([]);
  });

  it("returns what was stored last", async () => {
    const store = open();
    await store.put("a/b/c", text("first"));
    await store.put("a/b/c", text("second"));
    expect(String(await read(store, "a/b/c"))).toBe("second");
  });

  for (const bytes of [0, 1, 8 << 20, (16 << 20) + 1]) {
    it(`stores a stream of ${bytes} bytes`, async () => {
      const [store, body] = [open(), randomBytes(bytes)];
      await store.put("stream", chunks(body));
      expect(digest(await read(store, "stream"))).toBe(digest(body));
      expect(await names(store)).toEqual([`stream:${bytes}`]);
    });
  }

  it("tells whether it has an object", async () => {
    const store = open();
    await store.put("a/bc", text("x"));
    expect([await store.has("a/bc"), await store.has("a/b"), await store.has("c/d")]).toEqual([true, false, false]);
  });

  it("tells the size of an object", async () => {
    const store = open();
    await store.put("a/bc", text("xyz"));
    expect([await store.sizeOf("a/bc"), await store.sizeOf("a/b")]).toEqual([3, undefined]);
  });

  it("creates an object only if its name is free", async () => {
    const store = open();
    expect(await store.create("a/b", text("first"))).toBe(true);
    expect(await store.create("a/b", text("second"))).toBe(false);
    expect(String(await read(store, "a/b"))).toBe("first");
    expect(await names(store)).toEqual(["a/b:5"]);
  });

  it("lets one of several racing creations succeed", async () => {
    const store = open();
    const bodies = ["a", "b", "c", "d", "e", "f"];
    const outcomes = await Promise.all(bodies.map((body) => store.create("a/b", text(body))));
    expect(bodies.filter((_, at) => outcomes[at])).toEqual([String(await read(store, "a/b"))]);
  });

  it("answers every request that follows a refused creation", async () => {
    const store = open();
    const race = async (name: string): Promise<number> => {
      const outcomes = await Promise.all(["a", "b"].map((body) => store.create(name, text(body))));
      outcomes.push(await store.create(name, text("c")), await store.create(name, text("d")));
      return outcomes.filter(Boolean).length;
    };
    for (const round of [1, 2])
      expect(await Promise.all([1, 2, 3, 4].map((n) => race(`${round}/${n}`)))).toEqual([1, 1, 1, 1]);
  });

  it("names a missing object", async () => {
    await expect(read(open(), "a/b")).rejects.toMatchObject({ fault: { code: "store/not-found", name: "a/b" } });
  });

  it("lists by prefix, across pages", async () => {
    const store = open();
    const all = ["a/1", "a/2", "a/sub/3", "ab/4", "b/5", "b/6", "top"];
    for (const name of all) await store.put(name, text("xy"));
    const sized = (list: string[]): string[] => list.map((name) => `${name}:2`);
    expect(await names(store)).toEqual(sized(all));
    expect(await names(store, "a/")).toEqual(sized(all.slice(0, 3)));
    expect(await names(store, "a")).toEqual(sized(all.slice(0, 4)));
    expect(await names(store, "a/s")).toEqual(sized(["a/sub/3"]));
    expect(await names(store, "c/")).toEqual([]);
  });

  it("lists a folder in ascending order, from any name on", async () => {
    const store = open();
    const all = ["a-b/1", "a/0", "a/1", "a/10", "a/2", "a/2.x", "a/Z", "a/a&b", "b"];
    for (const n of [4, 8, 1, 6, 0, 3, 7, 2, 5]) await store.put(all[n] as string, text("x"));
    const listed = async (prefix: string, after?: string): Promise<string[]> => {
      const found = [];
      for await (const { name } of store.list(prefix, undefined, after)) found.push(name);
      return found;
    };
    for (const after of ["", "a", "a-", "a/", "a/11", "a/z", ...all]) {
      const later = all.filter((name) => name > after);
      expect(await listed("a/", after)).toEqual(later.filter((name) => name.startsWith("a/")));
      expect((await listed("", after)).sort()).toEqual(later);
    }
  });

  it("deletes an object, also twice", async () => {
    const store = open();
    await store.put("a/1", text("x"));
    await store.put("a/2", text("x"));
    await store.delete("a/1");
    await store.delete("a/1");
    expect(await names(store)).toEqual(["a/2:1"]);
  });

  it("keeps the old object during an upload and after its stream fails", async () => {
    const store = open();
    await store.put("object", text("old"));
    const failing = chunks(Buffer.alloc(9 << 20), async () => {
      expect(await names(store)).toEqual(["object:3"]);
      throw new Error("the source failed");
    });
    await expect(store.put("object", failing)).rejects.toThrow("the source failed");
    expect(String(await read(store, "object"))).toBe("old");
  });

  it("stores nothing of an aborted upload", async () => {
    const [store, abort] = [open(), new AbortController()];
    const body = chunks(Buffer.alloc(9 << 20), () => abort.abort(new Error("stopped")));
    await expect(store.put("object", body, abort.signal)).rejects.toThrow("stopped");
    expect(await names(store)).toEqual([]);
  });

  it("keeps one whole object of concurrent writers", async () => {
    const store = open();
    const bodies = [1, 2, 3].map((fill) => Buffer.alloc(2 << 20, fill));
    await Promise.all(bodies.map((body) => store.put("object", chunks(body))));
    expect(bodies.map(digest)).toContain(digest(await read(store, "object")));
  });
}

/** What can happen to the place behind a store. Each function returns what undoes it. */
export type Outages = Record<"fill" | "stop" | "freeze", (() => Promise<() => unknown>) | undefined>;

/** The behaviour of every `Store` whose server or volume fails. A failure never looks like a result. */
export function objectStoreOutages(open: () => Store, { fill, stop, freeze }: Outages): void {
  const prepared = async (): Promise<{ store: Store; kept: Buffer }> => {
    const [store, kept] = [open(), randomBytes(100_000)];
    await store.put("a/kept", kept);
    await store.create("a/record", text("first"));
    return { store, kept };
  };
  /** The same store works again, and has lost nothing. */
  const expectRecovery = async (store: Store, kept: Buffer): Promise<void> => {
    const write = () => store.put("a/after", kept, AbortSignal.timeout(20_000)).then(() => "stored", String);
    await expect.poll(write, { interval: 500 }).toBe("stored");
    await expect.poll(() => read(store, "a/kept").then(digest, String), { interval: 500 }).toBe(digest(kept));
    expect([await store.create("a/record", text("second")), await store.create("a/next", text("x"))]).toEqual([
      false,
      true,
    ]);
    expect(String(await read(store, "a/record"))).toBe("first");
  };
  const during = async (outage: () => Promise<() => unknown>, check: () => Promise<void>): Promise<void> => {
    const end = await outage();
    await check().finally(end);
  };

  if (stop !== undefined)
    it("fails while it is stopped, and has its objects after the restart", async () => {
      const { store, kept } = await prepared();
      await during(stop, async () => {
        const calls = [read(store, "a/kept"), store.create("a/record", text("x")), store.put("a/new", text("x"))];
        for (const outcome of await Promise.allSettled(calls))
          expect(outcome).toMatchObject({ reason: { fault: { code: "store/failed" } } });
      });
      await expectRecovery(store, kept);
    });

  if (freeze !== undefined)
    it("can be aborted while it is frozen", async () => {
      const { store, kept } = await prepared();
      await during(freeze, async () => {
        const signal = AbortSignal.timeout(300);
        const calls = [store.has("a/kept", signal), store.put("a/new", text("x"), signal)];
        for (const outcome of await Promise.allSettled(calls)) expect(outcome).toMatchObject({ reason: signal.reason });
      });
      await expectRecovery(store, kept);
    });

  if (fill !== undefined)
    it("refuses new objects while it is full, and keeps the old ones", async () => {
      const { store, kept } = await prepared();
      await during(fill, async () => {
        const body = randomBytes(200_000);
        await expect(store.put("a/kept", body)).rejects.toThrow(StoreError);
        await expect(store.create("a/new", body)).rejects.toThrow(StoreError);
        // Servers answer this with 412, so it does not show that a store has free space.
        expect(await store.create("a/record", body).catch(() => false)).toBe(false);
        expect(await names(store)).toEqual(["a/kept:100000", "a/record:5"]);
        expect(digest(await read(store, "a/kept"))).toBe(digest(kept));
      });
      await expectRecovery(store, kept);
    });
}
