import { type Logger, silentLogger } from "@quorate/common";
import { memberIdOf } from "@quorate/datadir";
import { parseUrls } from "@quorate/datadir/internal";
import { SimulatedClock } from "@quorate/testkit";
import { settled } from "@quorate/testkit/internal";
import { describe, expect, it } from "vitest";
import {
  joinByRegistry,
  type Registry,
  type RegistryEntry,
  PermanentDiscoveryError,
} from "../../../../src/lifecycle/start/cluster/registry-discovery.js";

const size = "/_etcd/registry/t/_config/size";
const memberKey = (name: string) => `/_etcd/registry/t/members/${name}`;

/** An etcd in memory: each write is a revision. */
class FakeRegistry implements Registry {
  readonly entries = new Map<string, RegistryEntry>();
  /** What the next calls reject with. */
  readonly failures: Error[] = [];
  #revision = 1n;
  #waiting: (() => void)[] = [];

  constructor(entries: Readonly<Record<string, string>> = {}) {
    for (const [key, value] of Object.entries(entries)) this.put(key, value);
  }

  put(key: string, value: string): void {
    this.#revision += 1n;
    const createRevision = this.entries.get(key)?.createRevision ?? this.#revision;
    this.entries.set(key, { key, value, createRevision });
    for (const run of this.#waiting.splice(0)) run();
  }

  async read(key: string): Promise<string | undefined> {
    this.#mayFail();
    return this.entries.get(key)?.value;
  }

  async list(prefix: string) {
    this.#mayFail();
    const entries = [...this.entries.values()].filter(({ key }) => key.startsWith(prefix));
    return { entries: entries.sort((a, b) => (a.key < b.key ? -1 : 1)), revision: this.#revision };
  }

  async write(key: string, value: string): Promise<void> {
    this.#mayFail();
    this.put(key, value);
  }

  async changed(_: string, fromRevision: bigint): Promise<void> {
    this.#mayFail();
    while (this.#revision < fromRevision) await new Promise<void>((resolve) => void this.#waiting.push(resolve));
  }

  close(): void {}

  #mayFail(): void {
    const failure = this.failures.shift();
    if (failure !== undefined) throw failure;
  }
}

function initialMember(name: string, url: string) {
  const parsed = parseUrls([url]);
  if (parsed.kind === "invalid") throw new Error(parsed.reason);
  return { id: memberIdOf([url], "t"), name, advertised: parsed.urls };
}

const a = initialMember("a", "http://10.0.0.1:2380");
const b = initialMember("b", "http://10.0.0.2:2380");
const c = initialMember("c", "http://10.0.0.3:2380");

function join(registry: Registry, self = a, { clock = new SimulatedClock(), logger = silentLogger as Logger } = {}) {
  return joinByRegistry("t", self, { registry, clock, logger });
}

describe("joinByRegistry", () => {
  it("gives all founders the same cluster, in the order in which they came", async () => {
    const registry = new FakeRegistry({ [size]: "3" });
    const first = join(registry, b);
    await settled();
    const others = [join(registry, a), join(registry, c)];
    const cluster = "b=http://10.0.0.2:2380,a=http://10.0.0.1:2380,c=http://10.0.0.3:2380";
    expect(await Promise.all([first, ...others])).toEqual([cluster, cluster, cluster]);
    expect(registry.entries.get(memberKey(a.id.toString(16)))?.value).toBe("a=http://10.0.0.1:2380");
  });

  it("lets a founder come back that was stopped in the middle", async () => {
    const registry = new FakeRegistry({ [size]: "1" });
    expect(await join(registry)).toBe(await join(registry));
    // With another name it is still the same member: only addresses enter the id.
    expect(await join(registry, { ...a, name: "z" })).toBe("z=http://10.0.0.1:2380");
  });

  it("has no place for one that comes late, and does not write it down", async () => {
    const registry = new FakeRegistry({ [size]: "1", [memberKey("1")]: "b=http://10.0.0.2:2380" });
    await expect(join(registry)).rejects.toThrow("discovery: cluster is full");
    expect(registry.entries.size).toBe(2);
  });

  it("tells the one that was too slow when several register at once", async () => {
    const registry = new FakeRegistry({ [size]: "2" });
    const results = await Promise.allSettled([join(registry, a), join(registry, b), join(registry, c)]);
    expect(results.map(({ status }) => status).sort()).toEqual(["fulfilled", "fulfilled", "rejected"]);
  });

  for (const [text, message] of [
    [undefined, "discovery: size key not found"],
    ["0", "discovery: size key is bad"],
    ["three", "discovery: size key is bad"],
    ["-1", "discovery: size key is bad"],
  ] as const) {
    it(`refuses the size ${text}`, async () => {
      const registry = new FakeRegistry(text === undefined ? {} : { [size]: text });
      await expect(join(registry)).rejects.toThrow(message);
    });
  }

  it("refuses two members of one name, and an address that is none", async () => {
    const shared = new FakeRegistry({ [size]: "2", [memberKey("1")]: "a=http://10.0.0.2:2380" });
    await expect(join(shared)).rejects.toThrow('discovery: two members have the name "a"');
    const strange = new FakeRegistry({ [size]: "2", [memberKey("1")]: "b=10.0.0.2" });
    await expect(join(strange)).rejects.toThrow("discovery: invalid peer URL");
  });

  it("passes over what is no member", async () => {
    const registry = new FakeRegistry({ [size]: "1", [memberKey("1")]: "nothing" });
    expect(await join(registry)).toBe("a=http://10.0.0.1:2380");
  });

  it("asks again, ever more rarely, and gives up after a day", async () => {
    const clock = new SimulatedClock();
    const backoffs: unknown[] = [];
    const logger = { ...silentLogger, warn: (_: string, fields?: object) => void backoffs.push({ ...fields }) };
    const registry = new FakeRegistry({ [size]: "1" });
    registry.failures.push(new Error("down"), new Error("down"), new Error("down"));
    const joined = join(registry, a, { clock, logger });
    await clock.advance(2000 + 4000 + 8000);
    expect(await joined).toBe("a=http://10.0.0.1:2380");
    expect(backoffs).toMatchObject([{ backoff: "2s" }, { backoff: "4s" }, { backoff: "8s", error: "down" }]);

    registry.failures.push(...Array.from({ length: 1000 }, () => new Error("down")));
    const given = expect(join(registry, a, { clock, logger })).rejects.toThrow("discovery: too many retries: down");
    await clock.advance(86_400_000);
    await given;
    expect(backoffs.at(-1)).toMatchObject({ backoff: "4m16s" });
  });

  it("does not ask again after a refusal", async () => {
    const registry = new FakeRegistry({ [size]: "1" });
    registry.failures.push(new PermanentDiscoveryError("etcdserver: permission denied"));
    await expect(join(registry)).rejects.toThrow("permission denied");
  });
});
