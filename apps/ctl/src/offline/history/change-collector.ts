import type { ReplayPorts, Replica } from "@quorate/backup";
import type { Segment } from "@quorate/backup/internal";
import { ChangeNote } from "@quorate/proto/internal";
import { authorOfEntry, openScratchDatabase } from "@quorate/state-machine/replay";
import { RecentChanges } from "../../commands/history/log-rows.js";
import { StoredHistory } from "./stored-history.js";
import type { Workspace } from "./workspace.js";

type Entry = Segment["entries"][number];

/**
 * Collects the changes of the selected keys while an archive's log is replayed. They are read after each entry, because
 * the next one may be a compaction that removes them.
 */
export class ChangeCollector implements Pick<ReplayPorts, "openReplica" | "onSegment"> {
  readonly changes: RecentChanges;
  /** The revision of the base with which the replay began. Only later changes are collected. */
  baseRevision = 0n;
  readonly #first: bigint;
  readonly #workspace: Workspace;
  #segment: Segment | undefined;
  /** The position in the segment's marks of the first one at or after the current entry. */
  #markAt = 0;

  /** Keeps the newest `limit` changes from the revision `first` on. */
  constructor({ first, limit }: Readonly<{ first: bigint; limit: number }>, workspace: Workspace) {
    this.changes = new RecentChanges(limit);
    this.#first = first;
    this.#workspace = workspace;
  }

  readonly onSegment = (segment: Segment): void => {
    this.#segment = segment;
    this.#markAt = 0;
  };

  readonly openReplica: ReplayPorts["openReplica"] = (path, settings): Replica => {
    const replica = openScratchDatabase(path, settings);
    const stored = new StoredHistory(replica.store, this.#workspace);
    this.baseRevision = stored.revision;
    let next = Math.max(replica.revision + 1, Number(this.#first));
    let applied: Entry | undefined;
    return {
      ...replica,
      get revision() {
        return replica.revision;
      },
      get index() {
        return replica.index;
      },
      // A full replica makes the replay wait for `settle` before the next entry.
      get isFull() {
        return replica.isFull || replica.revision >= next;
      },
      apply(entry, ...rest) {
        applied = entry;
        replica.apply(entry, ...rest);
      },
      settle: async () => {
        if (replica.isFull) await replica.settle();
        if (replica.revision < next) return;
        let author: ChangeNote | undefined;
        await stored.collectChanges({ first: BigInt(next), last: stored.revision }, (row) => {
          author ??= this.#authorOf(applied as Entry);
          this.changes.add({ ...row, author });
        });
        next = replica.revision + 1;
      },
    };
  };

  /** The log has the user of an entry, but not the client's address or program. The time is that of the next mark. */
  #authorOf({ index, data }: Entry): ChangeNote {
    const { marks, metadata } = this.#segment as Segment;
    while ((marks[this.#markAt]?.index ?? index) < index) this.#markAt++;
    const mark = marks[this.#markAt];
    const timeMs = mark === undefined || metadata.untimed?.includes(mark.index) ? 0 : mark.timeMs;
    const { user, isLeaseExpiry } = authorOfEntry(data);
    return ChangeNote.create({ timeUs: BigInt(timeMs) * 1000n, user, program: isLeaseExpiry ? "end of a lease" : "" });
  }
}
