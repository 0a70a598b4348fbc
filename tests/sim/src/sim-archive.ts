import crypto from "node:crypto";
import { syncBuiltinESMExports } from "node:module";
import zlib from "node:zlib";
import { type ObjectStore, readCatalog, StoreError, verifyTimeline } from "@quorate/backup";
import type { OpenPorts } from "@quorate/server";
import { ContinuousBackup } from "@quorate/server/internal";
import { openScratchDatabase } from "@quorate/server/replay";
import { type MemberWorld, SimulatedRandom } from "@quorate/testkit";
import { SimFailure } from "./sim-failure.js";

const defaults = {
  url: "file:///archive",
  lagMaxMs: 500,
  baseEveryMs: 10_000,
  retention: { ageMs: 0, count: 3 },
  key: undefined,
};

/** The target of a cluster's continuous backup, in memory. Uploads take time, and some fail before or after their effect. */
export class SimArchive {
  isFailing = true;
  /** Call it at the end of the run. */
  readonly close: () => void;
  readonly #objects = new Map<string, Uint8Array>();
  readonly #random: SimulatedRandom;
  readonly #settings: typeof defaults;

  constructor(seed: number, settings: Partial<typeof defaults> = {}) {
    this.#settings = { ...defaults, ...settings };
    this.#random = new SimulatedRandom(seed + 12_000_017);
    this.close = makeNodeDeterministic(this.#random.fork());
  }

  portsOf({ clock, disk }: MemberWorld): Pick<OpenPorts, "createBackup"> {
    const store = this.#open(() => new Promise((done) => clock.after(this.#random.pick([1, 20, 300]), done)));
    const retainedBytesMax = this.#random.pick([2000, 1_000_000]);
    return {
      createBackup: (source, member, ports) =>
        new ContinuousBackup(source, { ...member, ...this.#settings, retainedBytesMax }, { ...ports, disk, store }),
    };
  }

  /** Whether `revision` can be restored. */
  async has(revision: number): Promise<boolean> {
    const timelines = await readCatalog({ store: this.#open() });
    return timelines.some(({ ranges }) => ranges.some(({ to }) => to.revision >= revision));
  }

  /** Whether the state at exactly `revision` can be restored. */
  async covers(revision: number): Promise<boolean> {
    const ranges = (await readCatalog({ store: this.#open() })).flatMap(({ ranges }) => ranges);
    return ranges.some(({ from, to }) => from.revision <= revision && revision <= to.revision);
  }

  get objectCount(): number {
    return this.#objects.size;
  }

  /** Restores every base and replays every entry. The result must have the cluster's final HashKV. */
  async verify(directory: string, hash: number): Promise<void> {
    const archive = { store: this.#open(), key: this.#settings.key };
    const hashes = [];
    for (const timeline of await readCatalog(archive)) {
      const { problems, latest } = await verifyTimeline(
        archive,
        { timeline, directory },
        { openReplica: openScratchDatabase },
      );
      if (problems[0] !== undefined) throw new SimFailure("the backup restores", problems[0].error.message);
      hashes.push(latest?.hash);
    }
    if (!hashes.includes(hash)) throw new SimFailure("the backup restores", `hashes ${hashes} instead of ${hash}`);
  }

  #open(delay?: () => Promise<void>): ObjectStore {
    const objects = this.#objects;
    const mayFail = (name: string): void => {
      if (!this.isFailing || !this.#random.chance(0.03)) return;
      throw new StoreError({ code: "store/failed", operation: "write", name, reason: "a simulated failure" });
    };
    return {
      async put(name, body, signal) {
        const chunks = [];
        for await (const chunk of body instanceof Uint8Array ? [body] : body) chunks.push(chunk);
        await delay?.();
        signal?.throwIfAborted();
        mayFail(name);
        objects.set(name, Buffer.concat(chunks));
        mayFail(name);
      },
      async *get(name) {
        const found = objects.get(name);
        if (found === undefined) throw new StoreError({ code: "store/not-found", name });
        yield found;
      },
      has: async (name) => objects.has(name),
      sizeOf: async (name) => objects.get(name)?.length,
      async *list(prefix) {
        for (const [name, { length }] of [...objects].sort(([a], [b]) => (a < b ? -1 : 1)))
          if (name.startsWith(prefix)) yield { name, bytes: length };
      },
      delete: async (name) => void objects.delete(name),
    };
  }
}

/** The archive's format takes its names from Node's randomness, and compresses in its thread pool. @returns what undoes this. */
function makeNodeDeterministic(random: SimulatedRandom): () => void {
  const [{ randomBytes }, { zstdCompress, zstdDecompress }] = [crypto, zlib];
  const blocking =
    (convert: typeof zlib.zstdCompressSync) =>
    (input: Uint8Array, options: zlib.ZstdOptions, done: (error: null, output: Buffer) => void) =>
      done(null, convert(input, options));
  const seeded = (length: number) => Buffer.from(Array.from({ length }, () => random.integer(0, 255)));
  Object.assign(crypto, { randomBytes: seeded });
  Object.assign(zlib, {
    zstdCompress: blocking(zlib.zstdCompressSync),
    zstdDecompress: blocking(zlib.zstdDecompressSync),
  });
  syncBuiltinESMExports();
  return () => {
    Object.assign(crypto, { randomBytes });
    Object.assign(zlib, { zstdCompress, zstdDecompress });
    syncBuiltinESMExports();
  };
}
