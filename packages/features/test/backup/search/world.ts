import { type Archive, type ObjectStore, parseKey } from "@quorate/backup";
import { SimulatedRandom } from "@quorate/testkit";
import { Bucket } from "./bucket.js";
import { type Data, ModelCluster, type Surroundings } from "./model-cluster.js";
import { hourMs, minuteMs, secondMs, Time } from "./time.js";

export const emptyData: Data = { initial: { index: 0, revision: 1, writes: [] }, entries: [] };

/** An archive with the default settings, the clusters that have used it, and what their operator knows. */
export class World implements Surroundings {
  readonly time = new Time();
  readonly random: SimulatedRandom;
  readonly bucket: Bucket;
  readonly settings: Surroundings["settings"];
  readonly log: string[] = [];
  readonly clusters: ModelCluster[] = [];
  /** The clusters that get writes. */
  busy: ModelCluster[];
  /** The cluster whose data the operator wants from a restore. */
  intended: ModelCluster;
  /** It stands in for `intended` until that has stored its first object. */
  predecessor: ModelCluster | undefined;
  hasLargeBases = false;
  clockJumps = 0;
  /** The leader's log may share no readable entry with the end of the archive, so that it cannot show that the archive is its own. */
  isLogCut = false;
  /** When an object was last harmed, or entries were dropped before their upload. */
  lastLossMs = Number.NEGATIVE_INFINITY;

  constructor(seed: number, responses404: ObjectStore) {
    const random = new SimulatedRandom(seed);
    this.random = random;
    this.bucket = new Bucket(this.time, random.pick([5, 40, 1000]), responses404);
    const key = random.chance(0.3) ? parseKey(Buffer.from("5a".repeat(32))) : undefined;
    const retention = { ageMs: 72 * hourMs, count: 0, days: random.pick([0, 0, 5]) };
    this.settings = { lagMaxMs: 5 * secondMs, baseEveryMs: 6 * hourMs, retention, key };
    this.intended = this.found("first", emptyData);
    this.busy = [this.intended];
  }

  trace(line: string): void {
    this.log.push(`${(this.time.monotonicMs() / secondMs).toFixed(1)} ${line}`);
  }

  found(name: string, data: Data, { size = this.random.pick([1, 3]), startsTimeline = false } = {}): ModelCluster {
    this.trace(`${name} starts with ${size} member(s), startsTimeline=${startsTimeline}`);
    const cluster = new ModelCluster(this, { name: `${name}#${this.clusters.length}`, size, data, startsTimeline });
    this.clusters.push(cluster);
    return cluster;
  }

  /** The archive as a tool opens it. The world stands still for the tool, except for `meanwhile` before some of its requests. */
  archive(meanwhile?: () => Promise<void>): Archive {
    const random = this.random.fork();
    const moments = new Set(meanwhile ? [random.integer(1, 8), random.integer(1, 30), random.integer(1, 100)] : []);
    let requests = 0;
    let passing: Promise<void> | undefined;
    const wait = (): Promise<void> | undefined => {
      if (moments.has(++requests)) passing = Promise.resolve(passing).then(meanwhile);
      this.toolsDone = passing;
      return passing;
    };
    return { store: this.bucket.open({ random, wait }), key: this.settings.key };
  }

  /** Resolves when the `meanwhile` of the last tool has ended, which a tool that fails does not wait for. */
  toolsDone: Promise<void> | undefined;

  /** Some seconds with writes. */
  async work(seconds: number): Promise<void> {
    for (let n = 0; n < seconds; n++) {
      for (const cluster of this.busy) if (this.random.chance(0.4)) cluster.write();
      await this.time.pass(secondMs);
    }
  }

  /** Some hours with a write in each, in which the bucket works. */
  async workFor(hours: number): Promise<void> {
    await this.clearUp();
    await this.time.leap(hours, hourMs, () => {
      for (const cluster of this.busy) cluster.write();
    });
  }

  /** Ends the bucket's faults, and the requests that they have delayed. */
  async clearUp(): Promise<void> {
    if (Object.keys(this.bucket.weather).length === 0) return;
    this.bucket.weather = { listingLagMs: this.bucket.weather.listingLagMs ?? 0 };
    await this.time.pass(45 * secondMs);
    this.bucket.weather = {};
  }

  /** Gives the members the time that they may take to notice and repair anything: retention runs at least hourly. */
  async calmDown(): Promise<void> {
    await this.clearUp();
    await this.time.leap(6, 11 * minuteMs);
    await this.time.pass(16 * secondMs);
  }
}
