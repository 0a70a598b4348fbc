import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type MemberId, silentLogger } from "@quorate/common";
import { MemberRemoveRequest } from "@quorate/proto";
import { SimulatedRandom } from "@quorate/testkit";
import { WalError } from "@quorate/wal";
import { readLog } from "@quorate/wal/internal";
import type { WorldAction } from "./plan.js";
import type { SimWorld } from "./sim-world.js";

type Corrupt = Extract<WorldAction, { kind: "corrupt" }>;
type Helpers = Readonly<{
  /** Kills the member, so that its next process has nothing in its caches. */
  kill(member: MemberId, downMs: number): void;
  addLearner(at: MemberId): void;
}>;

const pageBytes = 4096;
const lookEveryMs = 500;
/** How the values of the clients begin. */
const valuePattern = /v\d+\.\./g;

/** Corrupts the files of a minority, and replaces a member whose WAL no longer opens, as an operator would. */
export class Corruptions {
  readonly counts = { corruptions: 0, replacements: 0 };
  readonly #world: SimWorld;
  readonly #helpers: Helpers;
  /** Members that have been hit. They count against the minority for the whole run. */
  readonly #hit = new Set<MemberId>();
  #withCorruptWal: MemberId | undefined;

  constructor(world: SimWorld, helpers: Helpers) {
    this.#world = world;
    this.#helpers = helpers;
  }

  has(member: MemberId): boolean {
    return this.#hit.has(member);
  }

  run(action: Corrupt): void {
    const world = this.#world;
    const member = this.#choose(action.member === "leader" ? world.leader() : world.pick(action.member));
    const store = member === undefined ? undefined : world.cluster.find(member)?.member.state.mvcc;
    // Records get their checksums in the first moments of a cluster.
    if (member === undefined || store?.isConverted !== true) return;
    // One of two voters may have the only log with the last writes.
    if (action.target === "wal" && world.witness !== undefined) return;
    if (action.target === "wal" && (this.#withCorruptWal ?? member) !== member) return;
    if (!this.#hit.has(member)) this.#dismissOnceRemoved(member);
    this.#hit.add(member);
    if (action.downMs !== undefined) this.#helpers.kill(member, action.downMs);
    const random = new SimulatedRandom(action.seed);
    const isDone =
      action.target === "wal" ? this.#flipInWal(member, random) : this.#spoilDatabase(member, action, random);
    if (!isDone) return;
    this.counts.corruptions += 1;
    world.note(`corrupted the ${action.target} of ${member}`);
  }

  /** A start has failed. @returns true when the corrupt WAL explains that, and the member is being replaced. */
  replaces(member: MemberId, error: unknown): boolean {
    if (member !== this.#withCorruptWal || !(error instanceof WalError)) return false;
    if (!["wal/corrupt", "wal/foreign", "wal/newer-version"].includes(error.fault.code)) return false;
    this.counts.replacements += 1;
    this.#world.dismiss(member);
    this.#remove(member);
    return true;
  }

  /** A member that may be hit: the wanted one while the minority has room, else one that was hit before. */
  #choose(wanted: MemberId | undefined): MemberId | undefined {
    const hasRoom = 2 * (this.#hit.size + 1) < this.#world.setting.members + (this.#world.witness ? 1 : 0);
    if (wanted === undefined || hasRoom || this.#hit.has(wanted)) return wanted;
    return [...this.#hit].find((member) => this.#world.isThere(member));
  }

  #spoilDatabase(member: MemberId, { target }: Corrupt, random: SimulatedRandom): boolean {
    const files = ["db", "db-wal"].map((name) => join(this.#world.cluster.machine(member).directory, name));
    if (target === "file") {
      for (const path of files) rmSync(path, { force: true });
      return true;
    }
    let isDone = false;
    for (const path of files.filter((file) => existsSync(file)).slice(0, target === "page" ? 1 : 2)) {
      const bytes = readFileSync(path);
      const values = [...bytes.toString("latin1").matchAll(valuePattern)].slice(-20);
      if (target === "page") {
        const from = pageBytes * random.integer(0, Math.max(0, bytes.length / pageBytes - 1));
        bytes.fill(0xa5, from, Math.min(bytes.length, from + pageBytes));
      } else if (values.length > 0) flip(bytes, random.pick(values).index + 1, random);
      else continue;
      writeFileSync(path, bytes, { flag: "r+" });
      isDone = true;
    }
    return isDone;
  }

  #flipInWal(member: MemberId, random: SimulatedRandom): boolean {
    const { disk } = this.#world.cluster.machine(member);
    const read = () => readLog({ directory: "/wal" }, { disk, logger: silentLogger });
    if (this.#withCorruptWal !== undefined || disk.isDark) return false;
    const path = `/wal/${random.pick(disk.list("/wal").filter((name) => name.endsWith(".wal")))}`;
    const [end, intact] = [read()?.tail.offset, disk.contents(path).slice()];
    const bytes = intact.slice();
    flip(
      bytes,
      random.integer(
        0,
        bytes.findLastIndex((byte) => byte !== 0),
      ),
      random,
    );
    disk.setContents(path, bytes);
    try {
      // Damage in the last write can look like a torn write. No log can tell those apart, as the guide says.
      if (read()?.tail.offset !== end) {
        disk.setContents(path, intact);
        return false;
      }
    } catch (error) {
      if (!(error instanceof WalError)) throw error;
    }
    this.#withCorruptWal = member;
    return true;
  }

  #remove(member: MemberId): void {
    const world = this.#world;
    const at = world.leader();
    if (at !== undefined && world.cluster.get(at).member.state.membership.get(member) === undefined) {
      return this.#helpers.addLearner(at);
    }
    const request = MemberRemoveRequest.encode({ ID: member });
    if (at !== undefined) world.unary(at, "/etcdserverpb.Cluster/MemberRemove", request, () => {});
    world.cluster.clock.after(lookEveryMs, () => this.#remove(member));
  }

  /** The real network tells a member under repair of its removal. */
  #dismissOnceRemoved(member: MemberId): void {
    const { cluster } = this.#world;
    if (!this.#world.isThere(member)) return;
    const isRemoved = cluster.running.some((id) => cluster.get(id).member.state.membership.isRemoved(member));
    if (isRemoved && cluster.find(member) === undefined) this.#world.dismiss(member);
    else cluster.clock.after(lookEveryMs, () => this.#dismissOnceRemoved(member));
  }
}

function flip(bytes: Uint8Array, at: number, random: SimulatedRandom): void {
  bytes[at] = (bytes[at] as number) ^ (1 << random.integer(0, 7));
}
