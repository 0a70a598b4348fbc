import { type ObjectInfo, type ObjectStore, StoreError } from "@quorate/backup";
import type { SimulatedRandom } from "@quorate/testkit";
import { describeName, type Stored } from "./ledger.js";
import type { Time } from "./time.js";

/** How the bucket behaves for the time being. The shares are those of all requests. */
export type Weather = Readonly<{
  failing?: number;
  /** They take effect, and fail. */
  unanswered?: number;
  hanging?: number;
  /** Uploads that succeed with half of their bytes. */
  truncating?: number;
  latencyMsMax?: number;
  /** A listing shows a creation or a deletion only after this long. */
  listingLagMs?: number;
}>;

/** A member or a tool. `wait` precedes each request, and each page of a listing. */
export type Client = Readonly<{ owner?: object; random: SimulatedRandom; wait(ms: number): Promise<void> | undefined }>;

type Operation = "write" | "read" | "list" | "delete";

/** A bucket in memory that remembers who has stored each object, and what has happened to it since. */
export class Bucket {
  weather: Weather = {};
  /** Also has the objects that are lost, but not those that a client has deleted. */
  readonly objects = new Map<string, Stored>();
  /** When each timeline got its first whole base. */
  readonly firstBaseMs = new Map<string, number>();
  /** The timelines whose objects are listed, but not returned, as in a cold storage class. */
  withheld: readonly string[] = [];
  onDelete: (object: Stored) => void = () => {};
  /** The deleted objects that a listing may still show, with the time of their deletion. */
  readonly #deleted = new Map<Stored, number>();
  #sorted: Stored[] | undefined;
  readonly #time: Time;
  readonly #pageSize: number;
  readonly #responses404: ObjectStore;

  /** @param responses404 gets the deletions of missing objects. */
  constructor(time: Time, pageSize: number, responses404: ObjectStore) {
    this.#time = time;
    this.#pageSize = pageSize;
    this.#responses404 = responses404;
  }

  /** The objects that a listing shows now, without the deleted ones. */
  get visible(): Stored[] {
    const latestMs = this.#time.monotonicMs() - (this.weather.listingLagMs ?? 0);
    return [...this.objects.values()].filter(({ state, storedMs }) => state !== "lost" && storedMs <= latestMs);
  }

  /** Hides every object, as a share that is not mounted does. @returns what mounts it again, over whatever was stored meanwhile. */
  unmount(): () => void {
    const replace = (objects: readonly Stored[]): void => {
      this.objects.clear();
      for (const object of objects) this.objects.set(object.name, object);
      this.#sorted = undefined;
    };
    const hidden = [...this.objects.values()];
    replace([]);
    return () => replace(hidden);
  }

  open(client: Client): ObjectStore {
    const send = <T>(operation: Operation, name: string, signal: AbortSignal | undefined, effect: () => T) =>
      this.#send(client, { operation, name, signal }, effect);
    const find = (name: string, signal?: AbortSignal) => send("read", name, signal, () => this.#find(name)?.bytes);
    const isWithheld = (name: string) => this.withheld.includes(describeName(name).timeline);
    const page = (prefix: string, after: string) => this.#page(prefix, after);
    return {
      put: async (name, body, signal) => {
        const chunks: Uint8Array[] = [];
        for await (const chunk of body instanceof Uint8Array ? [body] : body) chunks.push(chunk);
        await send("write", name, signal, () => this.#put(client, name, Buffer.concat(chunks)));
      },
      async *get(name, signal) {
        const bytes = await find(name, signal);
        if (bytes === undefined) throw new StoreError({ code: "store/not-found", name });
        if (isWithheld(name))
          throw new StoreError({
            code: "store/failed",
            operation: "read",
            name,
            reason: "it is cold",
            isLasting: true,
          });
        yield bytes;
      },
      has: async (name, signal) => (await find(name, signal)) !== undefined,
      sizeOf: async (name, signal) => (await find(name, signal))?.length,
      async *list(prefix, signal, after = "") {
        for (let last: string | undefined = after; last !== undefined;) {
          const from: string = last;
          const { found, hasMore } = await send("list", prefix, signal, () => page(prefix, from));
          yield* found;
          last = hasMore ? found.at(-1)?.name : undefined;
        }
      },
      delete: (name, signal) => send("delete", name, signal, () => this.#delete(name)),
    };
  }

  async #send<T>(
    { random, wait }: Client,
    { operation, name, signal }: Readonly<{ operation: Operation; name: string; signal: AbortSignal | undefined }>,
    effect: () => T,
  ): Promise<Awaited<T>> {
    signal?.throwIfAborted();
    const { failing = 0, unanswered = 0, hanging = 0, latencyMsMax = 0 } = this.weather;
    const isHung = random.chance(hanging);
    const waiting = wait(isHung ? 40_000 : random.integer(0, this.#time.isCoarse ? 0 : latencyMsMax));
    if (waiting !== undefined)
      await new Promise((resolve) => {
        signal?.addEventListener("abort", resolve, { once: true });
        void waiting.then(resolve);
      });
    signal?.throwIfAborted();
    const failure = (reason: string) => new StoreError({ code: "store/failed", operation, name, reason });
    if (isHung || random.chance(failing)) throw failure("SlowDown (HTTP 503)");
    const result = await effect();
    if (random.chance(unanswered)) throw failure("ECONNRESET");
    return result;
  }

  #find(name: string): Stored | undefined {
    const object = this.objects.get(name);
    return object?.state === "lost" ? undefined : object;
  }

  #put({ owner, random }: Client, name: string, whole: Buffer): void {
    const isCut = random.chance(this.weather.truncating ?? 0);
    const bytes = isCut ? whole.subarray(0, whole.length >> 1) : whole;
    const storedMs = this.#find(name)?.storedMs ?? this.#time.monotonicMs();
    const described = describeName(name);
    const { kind, timeline } = described;
    if (kind === "base" && !isCut && !this.firstBaseMs.has(timeline)) this.firstBaseMs.set(timeline, storedMs);
    this.#sorted = undefined;
    this.objects.set(name, { ...described, owner, bytes, storedMs, state: isCut ? "never whole" : "whole" });
  }

  async #delete(name: string): Promise<void> {
    const object = this.#find(name);
    if (object === undefined) {
      const deleting = this.#responses404.delete(name).finally(() => this.#time.pending.delete(deleting));
      this.#time.pending.add(deleting);
      return deleting;
    }
    this.onDelete(object);
    this.objects.delete(name);
    this.#deleted.set(object, this.#time.monotonicMs());
  }

  #page(prefix: string, after: string) {
    const sinceMs = this.#time.monotonicMs() - (this.weather.listingLagMs ?? 0);
    for (const [object, atMs] of this.#deleted)
      if (atMs <= sinceMs || this.objects.has(object.name)) this.#deleted.delete(object);
    this.#sorted ??= [...this.objects.values(), ...this.#deleted.keys()].sort((a, b) => (a.name < b.name ? -1 : 1));
    const found: ObjectInfo[] = [];
    for (const object of this.#sorted) {
      const { name, bytes, state, storedMs } = object;
      if (name <= after || !name.startsWith(prefix) || state === "lost" || storedMs > sinceMs) continue;
      if (!this.objects.has(name) && !this.#deleted.has(object)) continue;
      if (found.length === this.#pageSize) return { found, hasMore: true };
      found.push({ name, bytes: bytes.length });
    }
    return { found, hasMore: false };
  }
}
