import { createHash } from "node:crypto";
import type { MemberId, Revision } from "@quorate/common";
import { Mirror, type Mvcc } from "@quorate/mvcc";
import type { MemberStore } from "@quorate/mvcc/internal";
import { ChangesRequest, DiskUsageRequest, SnapshotResponse, TraceRequest, TracesResponse } from "@quorate/proto";
import { SimulatedRandom } from "@quorate/testkit";
import { Code } from "@quorate/transport";
import { drawPace } from "./make-mixed-steps.js";
import { mixedKeyCount } from "./mixed-plan.js";
import type { OperatorAction, Step } from "./plan.js";
import { SimFailure } from "./sim-failure.js";
import type { SimWorld } from "./sim-world.js";

const kinds = ["snapshot", "copy", "scrub", "usage", "inspect", "mirror", "search"] as const;

/** How often, in samples of 10 ms, two kinds of work have met at one member's database file. */
export const noOverlaps = {
  compactionsBesideCopies: 0,
  compactionsBesideScrubs: 0,
  compactionsBesideSlowReaders: 0,
  compactionsBesideDefragmentations: 0,
  defragmentationsBesideCopies: 0,
  defragmentationsBesideScrubs: 0,
  copiesBesideScrubs: 0,
  spills: 0,
};

const empty = new Uint8Array(0);
const diagnostics = "/quoratepb.Insight/";
const everything = { range: { kind: "span", start: empty, end: undefined } } as const;

/** Bursts in which one member gets a slow reader, a compaction, a defragmentation and an operator's requests at once. */
export function makeMaintenanceSteps(seed: number, faultsMs: number): Step[] {
  const random = new SimulatedRandom(seed + 11_000_027);
  const steps: Step[] = [];
  for (let fromMs = 1000; fromMs < faultsMs - 1000; fromMs += random.integer(1000, 4000)) {
    const at = random.integer(0, 59);
    const soon = () => ({ at, atMs: fromMs + 200 + random.integer(0, random.pick([20, 300])) });
    const pace = { roomBytes: 0, pauseMs: random.pick([500, 4000]), everyMs: 10 };
    const [list, put] = [
      { kind: "range", key: 0, keys: mixedKeyCount },
      { kind: "put", key: random.integer(0, mixedKeyCount - 1), bytes: 5000, lease: undefined, prevKv: false },
    ] as const;
    const burst: Step[] = [
      { at, atMs: fromMs, who: "mixed", action: { kind: "mixed-request", request: list, pace } },
      { at, atMs: fromMs + 100, who: "mixed", action: { kind: "mixed-request", request: put } },
      { ...soon(), who: "client", action: { kind: "compact", revisionsBack: 0 } },
      { ...soon(), who: "client", action: { kind: "defragment" } },
      ...kinds.map((kind): Step => ({ ...soon(), who: "operator", action: { kind } })),
    ];
    steps.push(...burst.filter(() => random.chance(0.7)));
  }
  return steps;
}

/** An operator who copies, verifies and inspects the members. A copy verifies itself, so a wrong overlap shows as corruption. */
export class MaintenanceWork {
  readonly counts = { ...noOverlaps };
  /** Those that clients have received whole, without their digests. */
  readonly snapshots: Uint8Array[] = [];
  readonly #world: SimWorld;

  constructor(world: SimWorld) {
    this.#world = world;
  }

  /** Counts the overlaps from now until `untilMs`. */
  sample(untilMs: number): void {
    const [{ cluster }, { counts }] = [this.#world, this];
    for (const id of cluster.running) {
      const claims = this.#claimsAt(id).filter(
        ({ kind, isWritten, client }) => kind === "spill" || (kind === "reader" ? client : !isWritten),
      );
      const has = (...wanted: string[]): number => Number(claims.some(({ kind }) => wanted.includes(kind)));
      const copy = has("copy", "stream", "live");
      counts.compactionsBesideCopies += has("compaction") * copy;
      counts.compactionsBesideScrubs += has("compaction") * has("scrub");
      counts.compactionsBesideSlowReaders += has("compaction") * has("reader");
      counts.compactionsBesideDefragmentations += has("compaction") * has("defragmentation");
      counts.defragmentationsBesideCopies += has("defragmentation") * copy;
      counts.defragmentationsBesideScrubs += has("defragmentation") * has("scrub");
      counts.copiesBesideScrubs += copy * has("scrub");
      counts.spills += has("spill");
    }
    if (this.#world.nowMs() < untilMs) cluster.clock.after(10, () => this.sample(untilMs));
  }

  /** True when no job is left on any database file, running or waiting. */
  isIdle(): boolean {
    const claims = this.#world.cluster.running.flatMap((id) => this.#claimsAt(id));
    return claims.every(({ kind, isWritten }) => isWritten === true || kind === "reader" || kind === "scrub");
  }

  run(at: MemberId, { kind }: OperatorAction): void {
    const world = this.#world;
    world.note(`operator at ${at}: ${kind}`);
    const inStore = (work: (mvcc: MemberStore) => void): void => {
      // These bypass the member's handling of corruption, and of a stop.
      if (world.setting.hasCorruption === true) return;
      world.cluster.enter(at, ({ member, isStopping }) => isStopping || work(member.state.mvcc));
    };
    switch (kind) {
      case "snapshot":
        return this.#snapshot(at);
      case "copy":
        return inStore((mvcc) => void this.#copy(mvcc));
      case "mirror":
        return inStore((mvcc) => this.#mirror(mvcc));
      case "search":
        return inStore((mvcc) => this.#search(mvcc));
      case "scrub":
        return this.#ask(at, `${diagnostics}Scrub`);
      case "usage": {
        const request = DiskUsageRequest.encode({ depth: 1, largestKeys: 3 });
        return void world.stream(at, `${diagnostics}DiskUsage`, { request, message() {}, ended() {} });
      }
      case "inspect":
        return this.#inspect(at);
    }
  }

  #snapshot(at: MemberId): void {
    const blobs: Uint8Array[] = [];
    this.#world.stream(at, "/etcdserverpb.Maintenance/Snapshot", {
      request: empty,
      pace: drawPace(this.#world.random),
      message: (bytes) => blobs.push(SnapshotResponse.decode(bytes).blob),
      ended: (status) => {
        const digest = blobs.pop() ?? empty;
        if (status?.code !== Code.OK) return;
        const snapshot = Buffer.concat(blobs);
        this.snapshots.push(snapshot);
        if (!createHash("sha256").update(snapshot).digest().equals(digest)) {
          throw new SimFailure("snapshots are whole", `that of ${at} does not match its digest`);
        }
      },
    });
  }

  async #copy(mvcc: MemberStore): Promise<void> {
    try {
      const copy = await mvcc.backup(undefined, {
        purpose: this.#world.random.pick(["peer", "backup", "client"] as const),
      });
      copy.close();
    } catch (error) {
      if ((error as { code?: unknown }).code === "mvcc/corrupt") throw error;
    }
  }

  /** Reads as an API thread does. */
  #mirror(mvcc: Mvcc): void {
    const mirror = new Mirror(mvcc.replicaLocation, { cacheBytes: 100_000 }, this.#world.cluster);
    try {
      if (![1, 2].some(() => mirror.applyUpdate(Buffer.concat(mvcc.news(mirror.state))))) return;
      if (!Buffer.concat(mirror.range(everything).records).equals(Buffer.concat(mvcc.range(everything).records))) {
        throw new SimFailure("a mirror equals its store", `at revision ${mvcc.revision}`);
      }
    } finally {
      mirror.close();
    }
  }

  /** Simulated histories are too short for a watcher to choose the indexes by itself. */
  #search(mvcc: Mvcc): void {
    const from = ((mvcc.compactedRevision ?? 1) + 1) as Revision;
    if (from > mvcc.revision) return;
    const search = mvcc.searchHistory(everything.range, from, {
      stepRows: 20,
      changesMax: 100_000,
      workMax: () => 1e9,
    });
    let state = search.step();
    while (state === "searching") state = search.step();
    if (state !== "found" || search.end <= from) return;
    const limits = { revisionsMax: 1e6, bytesMax: 1e9 };
    const batches = [search.read(from, limits), mvcc.history(from, limits)];
    const end = Math.min(...batches.map(({ next }) => next));
    const [found, scanned] = batches.map(({ changes }) =>
      changes.flatMap(({ revision, sub }) => (revision < end ? [`${revision}.${sub}`] : [])).join(),
    );
    if (found !== scanned) throw new SimFailure("a search equals a scan", `${found} instead of ${scanned}`);
  }

  /** These only have to run beside everything else without ending the member. */
  #inspect(at: MemberId): void {
    for (const method of ["Diagnose", "Top", "IntegrityStatus", "BackupStatus"]) this.#ask(at, diagnostics + method);
    for (const method of ["Status", "Hash"]) this.#ask(at, `/etcdserverpb.Maintenance/${method}`);
    this.#ask(at, "/quoratepb.Migration/Status");
    this.#ask(
      at,
      `${diagnostics}Changes`,
      ChangesRequest.encode({ revisions: [2n, BigInt(this.#world.truth.revision)] }),
    );
    this.#ask(
      at,
      `${diagnostics}Changes`,
      ChangesRequest.encode({ atUs: BigInt(Math.floor(this.#world.cluster.clock.wallMs())) * 1000n }),
    );
    this.#world.unary(at, `${diagnostics}Traces`, empty, (end) => {
      const traces = "message" in end ? TracesResponse.decode(end.message).traces : [];
      for (const [n, { id }] of traces.slice(0, 4).entries())
        this.#ask(at, `${diagnostics}Trace`, TraceRequest.encode({ id, exportedNames: n === 0 }));
    });
  }

  #ask(at: MemberId, path: string, request: Uint8Array = empty): void {
    if (this.#world.isThere(at)) this.#world.unary(at, path, request, () => {});
  }

  #claimsAt(id: MemberId) {
    return this.#world.cluster.get(id).member.state.mvcc.owner.fileUses;
  }
}
