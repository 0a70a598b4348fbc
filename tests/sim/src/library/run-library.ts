// Runs the client library's views and registrations against a cluster with faults, which is restored at half-time.
import { type Client, ClientError, everything, json, type Registration, text } from "@quorate/client";
import type { MemberId } from "@quorate/common";
import { SimulatedRandom } from "@quorate/testkit";
import type { HistoryRevision } from "@quorate/testkit/internal";
import type { Setting } from "../plan.js";
import { SimFailure } from "../sim-failure.js";
import { SimWorld } from "../sim-world.js";
import { Trace } from "../trace.js";
import { badValue, CheckedView } from "./checked-view.js";
import { LibraryHost } from "./library-host.js";

const setting: Setting = {
  members: 3,
  snapshotCount: 10_000,
  catchUpEntries: 5_000,
  messageBytesMax: 1_048_576,
  driftMax: 0,
  watchers: 0,
  delayMsMax: 5,
  syncMs: 1,
};
const ttlSeconds = 3;
const stepsPerHalf = 40;
/** Longer than a fault, an election and a TTL together. */
const settleMs = 15_000;

/** One instance of an application. `value` is that of its last successful registration or update. */
type Service = {
  host: LibraryHost;
  key: string;
  view: CheckedView;
  registration: Registration<unknown>;
  value: unknown;
};

/** @returns how often the run has reached each situation. @throws SimFailure */
export async function runLibrary(seed: number) {
  const run = new LibraryRun(seed, await foundWorld(seed));
  try {
    return await run.run();
  } finally {
    await run.dispose();
  }
}

async function foundWorld(seed: number): Promise<SimWorld> {
  const world = new SimWorld({ seed, setting, trace: new Trace(), leases: { expired() {} } });
  await world.found();
  return world;
}

class LibraryRun {
  readonly #seed: number;
  readonly #random: SimulatedRandom;
  readonly #writer: LibraryHost;
  readonly #services: Service[] = [];
  readonly #counts = { compactions: 0, losses: 0, elections: 0 };
  #world: SimWorld;
  #serial = 0;
  /** Only one member is faulty at a time, so that writes go on. */
  #isFaulty = false;

  constructor(seed: number, world: SimWorld) {
    this.#seed = seed;
    this.#random = new SimulatedRandom(seed + 13_000_027);
    this.#world = world;
    this.#writer = new LibraryHost(world, 1);
  }

  async run() {
    await this.#world.cluster.finished(Promise.all([2, 3].map((number) => this.#startService(number))));
    await this.#runFaults();
    await this.#restore();
    await this.#runFaults();
    await this.#advance(settleMs);
    for (const { view } of this.#services) view.checkIsCurrent(this.#world.truth);
    for (const service of this.#services) await this.#world.cluster.finished(this.#checkRegistration(service));
    const sum = (name: "changes" | "lists") => this.#services.reduce((total, { view }) => total + view.counts[name], 0);
    return { ...this.#counts, changes: sum("changes"), lists: sum("lists") };
  }

  async dispose(): Promise<void> {
    for (const host of this.#hosts) host.client.close();
    await this.#world.cluster.dispose();
  }

  get #hosts(): LibraryHost[] {
    return [this.#writer, ...this.#services.map(({ host }) => host)];
  }

  async #startService(number: number): Promise<void> {
    const host = new LibraryHost(this.#world, number);
    const keyspace = host.client.keyspace({ key: text, value: json() });
    // Small pages let faults and compactions hit the middle of a list.
    const view = new CheckedView(await keyspace.view(everything, { pageSize: 2 }), () => this.#world.truth);
    const key = `services/${number}`;
    const registration = await keyspace.register(key, 0, { ttlSeconds });
    registration.on("lost", () => this.#counts.losses++);
    this.#services.push({ host, key, view, registration, value: 0 });
  }

  async #runFaults(): Promise<void> {
    for (let step = 0; step < stepsPerHalf; step += 1) {
      this.#write(this.#writer.client).catch(ignoreFailure);
      this.#disturb().catch(ignoreFailure);
      await this.#advance(this.#random.pick([1, 10, 100, 600]));
    }
    this.#counts.elections += this.#world.truth.elections - 1;
  }

  async #advance(ms: number): Promise<void> {
    await this.#world.cluster.advance(ms);
    for (const { view } of this.#services) view.check();
  }

  async #write(client: Client): Promise<void> {
    const random = this.#random;
    const { op } = client.text;
    const success = [..."abcdef"]
      .filter(() => random.chance(0.5))
      .map((key) =>
        random.chance(0.3) ? op.delete(key) : op.put(key, random.chance(0.1) ? badValue : `${++this.#serial}`),
      );
    await client.txn({ success });
  }

  async #disturb(): Promise<void> {
    const random = this.#random;
    const { client } = this.#writer;
    const service = random.pick(this.#services);
    const forMs = random.pick([50, 1_500, 5_000]);
    switch (random.pick(["member", "client", "compact", "update", "delete", "none"] as const)) {
      case "member":
        return this.#disturbMember(forMs);
      case "client":
        return service.host.cutOff(forMs);
      case "compact":
        await client.maintenance.compact(BigInt(this.#world.truth.revision));
        this.#counts.compactions += 1;
        return;
      case "update": {
        const value = ++this.#serial;
        await service.registration.update(value);
        service.value = value;
        return;
      }
      case "delete":
        await client.text.delete(service.key);
    }
  }

  #disturbMember(forMs: number): void {
    if (this.#isFaulty) return;
    this.#isFaulty = true;
    const world = this.#world;
    const { network, members, clock } = world.cluster;
    const member: MemberId = (this.#random.chance(0.7) ? world.leader() : undefined) ?? this.#random.pick(members);
    const isCrash = this.#random.chance(0.5);
    if (isCrash) world.crash(member, "process");
    else network.partition([[member], members.filter((other) => other !== member)]);
    clock.after(forMs, async () => {
      network.heal();
      if (isCrash) await world.start(member);
      this.#isFaulty = false;
    });
  }

  /**
   * Replaces the cluster by one with the same ID and the first part of its history, including the leases. Mostly the
   * new one then passes the old one's revision before the clients reach it, which leaves no sign of the restore.
   */
  async #restore(): Promise<void> {
    const old = this.#world;
    await old.cluster.until(() => !this.#isFaulty);
    const world = await foundWorld(this.#seed + 1_000_003);
    const { client } = new LibraryHost(world, 9);
    const kept = old.truth.revisions.slice(0, this.#random.integer(0, old.truth.revisions.length));
    const revision = this.#random.chance(0.7) ? old.truth.revision : 0;
    const fill = async () => {
      await replay(kept, client);
      while (world.truth.revision < revision) await this.#write(client);
    };
    await world.cluster.finished(fill());
    client.close();
    this.#world = world;
    for (const host of this.#hosts) host.moveTo(world);
    await old.cluster.dispose();
  }

  async #checkRegistration({ key, registration, value }: Service): Promise<void> {
    const { client } = this.#writer;
    const stored = await client.text.get(key);
    if (!registration.isRegistered || stored?.value !== JSON.stringify(value) || stored.lease === 0n)
      throw new SimFailure("live registrations", `${key} has the value ${stored?.value}, not ${value}`);
    await registration.release();
    if ((await client.text.get(key)) !== undefined)
      throw new SimFailure("live registrations", `${key} outlives its release`);
  }
}

async function replay(revisions: readonly HistoryRevision[], client: Client): Promise<void> {
  const { op } = client.text;
  const leases = new Set(
    revisions.flatMap(({ events }) => events.map((event) => (event.kind === "put" ? event.lease : 0n))),
  );
  for (const id of leases) if (id !== 0n) await client.leases.grant(ttlSeconds, { id });
  for (const { events } of revisions) {
    const success = events.map((event) =>
      event.kind === "put" ? op.put(event.key, event.value, { lease: event.lease }) : op.delete(event.key),
    );
    await client.txn({ success });
  }
}

/** Calls may fail during faults. Any other error fails the run as an unhandled rejection. */
function ignoreFailure(error: unknown): void {
  if (!(error instanceof ClientError)) throw error;
}
