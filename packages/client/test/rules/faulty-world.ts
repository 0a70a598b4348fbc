import process from "node:process";
import type { Event } from "@quorate/proto";
import { expect, it } from "vitest";
import { type Client, ClientError } from "../../src/index.js";
import type { FakeStore } from "../fake/fake-store.js";
import { Simulation } from "../fake/simulation.js";

/** Shorter and longer than each TTL of the searches. */
const faultMs = [300, 4_000, 20_000, 50_000];
/** Longer than a TTL, the detection of a dead connection and a retry together. */
const settleMs = 70_000;

/** One process of an application, with connections of its own. */
export type Host = { readonly client: Client; pausedUntilMs: number; cutOffUntilMs: number; backlog: (() => void)[] };

/** A simulated cluster with outages, lost messages, paused processes, compactions and restores. */
export class FaultyWorld {
  readonly simulation: Simulation;
  /** The broken rules. */
  readonly violations: string[] = [];
  /** How often the run has reached each situation. */
  readonly reached: Record<string, number> = {};
  restores = 0;
  readonly #hosts: Host[] = [];
  readonly #snapshots: FakeStore[] = [];
  readonly #listeners: ((events: readonly Event[]) => void)[] = [];
  #lossRate = 0.01;

  constructor(seed: number) {
    const simulation = new Simulation(seed);
    this.simulation = simulation;
    simulation.fateOf = ({ url }) => {
      const host = this.#hosts[Number(new URL(url).port) - 1];
      if (host !== undefined && host.cutOffUntilMs > this.nowMs) return this.pick(["drop", "reset"]);
      return simulation.random() < this.#lossRate ? this.pick(["delay", "drop", "reset", "late"]) : "deliver";
    };
  }

  get nowMs(): number {
    return this.simulation.clock.nowMs();
  }

  pick<const T>(choices: readonly T[]): T {
    return choices[Math.floor(this.simulation.random() * choices.length)] as T;
  }

  count(situation: string): void {
    this.reached[situation] = (this.reached[situation] ?? 0) + 1;
  }

  check(holds: boolean, violation: string): void {
    if (!holds) this.violations.push(`at ${Math.round(this.nowMs)} ms, ${violation}`);
  }

  addHost(): Host {
    const schedule = (run: () => void) => (this.isPaused(host) ? void host.backlog.push(run) : run());
    const client = this.simulation.client({ endpoints: `http://member:${this.#hosts.length + 1}` }, schedule);
    const host: Host = { client, pausedUntilMs: 0, cutOffUntilMs: 0, backlog: [] };
    this.#hosts.push(host);
    return host;
  }

  isPaused(host: Host): boolean {
    return host.pausedUntilMs > 0;
  }

  /** Calls the listener after each revision, also in a restored cluster. */
  listen(listener: (events: readonly Event[]) => void): void {
    this.#listeners.push(listener);
    this.simulation.store.listen(listener);
  }

  /** Lets time pass with faults, and calls `act` between them. */
  async runFaults(act: () => void): Promise<void> {
    for (let step = 0; step < 40; step += 1) {
      act();
      await this.simulation.sleep(this.pick([1, 20, 500, 3_000]));
      this.#disturb();
      await this.simulation.sleep(this.pick([1, 20, 500, 8_000]));
    }
  }

  /** Ends the faults, and waits until the clients must have recovered. */
  async settle(): Promise<void> {
    this.#lossRate = 0;
    const endsMs = this.#hosts.flatMap((host) => [host.pausedUntilMs, host.cutOffUntilMs]);
    await this.simulation.sleep(Math.max(this.nowMs, ...endsMs) - this.nowMs + settleMs);
  }

  close(): void {
    for (const { client } of this.#hosts) client.close();
  }

  #disturb(): void {
    const { simulation } = this;
    const host = this.pick(this.#hosts);
    const forMs = this.pick(faultMs);
    const fault = this.pick([
      "outage",
      "cut",
      "pause",
      "snapshot",
      "snapshot",
      "restore",
      "compaction",
      "none",
      "none",
    ]);
    this.count(fault);
    if (fault === "outage" || fault === "cut")
      for (const one of fault === "cut" ? [host] : this.#hosts) one.cutOffUntilMs = this.nowMs + forMs;
    if (fault === "pause" && !this.isPaused(host)) void this.#pause(host, forMs);
    if (fault === "snapshot") this.#snapshots.push(simulation.store.copy());
    if (fault === "compaction") simulation.store.compactRevision = simulation.store.revision;
    if (fault !== "restore" || this.#snapshots.length === 0) return;
    this.restores += 1;
    simulation.restore(this.pick(this.#snapshots.slice(-2)).copy());
    for (const listener of this.#listeners) simulation.store.listen(listener);
    // The new cluster may pass the old revision before any client reaches it, which leaves no sign of the restore.
    for (let writes = this.pick([0, 0, 30]); writes > 0; writes -= 1) simulation.store.put({ key: Buffer.from("~") });
  }

  async #pause(host: Host, forMs: number): Promise<void> {
    host.pausedUntilMs = this.nowMs + forMs;
    await this.simulation.sleep(forMs);
    for (let run = host.backlog.shift(); run !== undefined; run = host.backlog.shift()) {
      run();
      await this.simulation.sleep(0);
    }
    host.pausedUntilMs = 0;
  }
}

/** Runs `body` for the seeds that `SEED` and `RUNS` select. Together they must reach all of these situations. */
export function search(rule: string, situations: readonly string[], body: (world: FaultyWorld) => Promise<void>): void {
  const firstSeed = Number(process.env.SEED ?? 1);
  const runs = Number(process.env.RUNS ?? (process.env.QUORATE_TESTS === "quick" ? 10 : 40));
  it(rule, { timeout: 60_000 + runs * 5_000 }, async () => {
    const unreached = new Set(runs < 10 ? [] : ["outage", "pause", "restore", ...situations]);
    for (let seed = firstSeed; seed < firstSeed + runs; seed += 1) {
      const world = new FaultyWorld(seed);
      const onUnhandled = (error: unknown) => world.check(false, `an unhandled rejection: ${error}`);
      process.on("unhandledRejection", onUnhandled);
      try {
        await world.simulation.run(body(world));
      } finally {
        world.close();
        process.off("unhandledRejection", onUnhandled);
      }
      expect(world.violations.slice(0, 3), `with SEED=${seed}`).toEqual([]);
      for (const situation of Object.keys(world.reached)) unreached.delete(situation);
    }
    expect([...unreached], "situations that no run has reached").toEqual([]);
  });
}

/** Calls may fail during faults. Any other error fails the search. */
export function ignoreFailure(error: unknown): undefined {
  if (!(error instanceof ClientError)) throw error;
}

export const textOf = (bytes: Uint8Array | undefined): string => new TextDecoder().decode(bytes);
