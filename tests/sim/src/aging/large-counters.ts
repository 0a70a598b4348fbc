// Gives the initial members of a cluster the counters that they would have after years of work.
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { type Clock, type LogIndex, type MemberId, silentLogger, silentMeter, type Term } from "@quorate/common";
import { buildOwnDatabase, encodeMark } from "@quorate/datadir";
import { confStateOf } from "@quorate/datadir/internal";
import { Metadata } from "@quorate/proto";
import { encodeHardState } from "@quorate/raft";
import type { MemberWorld } from "@quorate/testkit";
import { openWal } from "@quorate/wal";
import type { Counters } from "../plan.js";
import { clusterId, type SimMember } from "../sim-member.js";

/** The wall time at which request IDs begin at zero again, in September 2039. They then advance by 256 each millisecond. */
const requestEpochMs = 2 ** 41;
/** Covers the skew of the members' clocks and the duration of their start. */
const headStartMs = 4000;

export class LargeCounters {
  readonly #start: Counters;
  /** The request IDs of each initial member's first process. */
  readonly #ids = new Map<MemberId, SimMember["member"]["api"]["ids"] | undefined>();

  constructor(start: Counters) {
    this.#start = start;
  }

  /** The wall time at which the initial members have to start, so that later processes continue their request IDs. */
  get wallMs(): number {
    return requestEpochMs + Math.floor(this.#start.request / 256) - headStartMs;
  }

  /** Changes the clock itself, because the simulated process shares it with all its ports. @param nowMs since the start of the run. */
  setUptime(clock: Clock, nowMs: number): void {
    const monotonicMs = clock.monotonicMs.bind(clock);
    const offsetMs = this.#start.uptimeMs + nowMs - monotonicMs();
    clock.monotonicMs = () => monotonicMs() + offsetMs;
  }

  /** The next request ID of each initial member's first process. Call it at the end of a run. */
  nextRequests(): number[] {
    return [...this.#ids.values()].flatMap((ids) => ids?.next() ?? []);
  }

  /** Before an initial member's first process opens them, writes the files of a cluster whose keys are all deleted and compacted. */
  async open(
    world: MemberWorld,
    initialMembers: readonly MemberId[],
    open: () => Promise<SimMember>,
  ): Promise<SimMember> {
    if (!initialMembers.includes(world.member) || this.#ids.has(world.member)) return open();
    this.#ids.set(world.member, undefined);
    await this.#writeFiles(world, initialMembers);
    const process = await open();
    const { ids } = process.member.api;
    while (ids.next() < this.#start.request);
    this.#ids.set(world.member, ids);
    return process;
  }

  async #writeFiles(world: MemberWorld, initialMembers: readonly MemberId[]): Promise<void> {
    const { revision, row } = this.#start;
    const members = initialMembers.map((id) => {
      return { id, name: `m${id}`, peerURLs: [`http://10.0.0.${id}:2380`], clientURLs: [], isLearner: false };
    });
    const applied = { index: this.#start.index as LogIndex, term: this.#start.term as Term };
    const path = join(world.directory, "db");
    // Format 1 has no checksum over the counters. The members convert it, as they do in every run.
    const options = { applied, membership: { members, removed: [] }, bumpRevision: 1, format: 1 } as const;
    buildOwnDatabase({ names: [], entries: () => [] }, { from: "", to: path }, options);
    using database = new DatabaseSync(path);
    database.exec(`UPDATE history SET seq = ${row}, main = ${revision};
      UPDATE meta SET value = ${row} WHERE name = 'last_seq';
      UPDATE meta SET value = ${revision} WHERE name = 'revision';
      UPDATE meta SET value = ${revision + 1} WHERE name = 'compacted_plus_one'`);

    world.disk.makeDirectory("/wal");
    world.disk.syncDirectory("/");
    const metadata = Metadata.encode({ NodeID: world.member, ClusterID: clusterId });
    const { wal } = await openWal(
      { directory: "/wal", metadata, lock: false, thread: false, segmentBytesMax: 16_384 },
      { ...world, logger: silentLogger, meter: silentMeter },
    );
    const reset = encodeMark({ ...applied, confState: confStateOf(members) });
    const state = encodeHardState({ term: applied.term, vote: undefined, commit: applied.index });
    await new Promise<void>((resolve) => wal.append({ reset, entries: [], state, mustSync: true }, resolve));
    await wal.close();
  }
}
