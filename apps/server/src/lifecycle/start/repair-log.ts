import { assert, type ClusterId, type LogIndex, type MemberId } from "@quorate/common";
import type { SnapshotMessage } from "@quorate/core/snapshot";
import { encodeMark, type LogMark } from "@quorate/datadir";
import { decodeSnapshotRecord } from "@quorate/datadir/internal";
import { Metadata } from "@quorate/proto";
import { decodeEntry, decodeHardState, encodeHardState, type HardState } from "@quorate/raft";
import { WalError } from "@quorate/wal";
import { type LogReadResult, readLog } from "@quorate/wal/internal";
import type { MemberSettings } from "../../member/member-options.js";
import { openLog } from "../../member/open-log.js";
import type { StartPorts } from "./start-ports.js";

/** The terms of consecutive entries. */
type Terms = Readonly<{ firstIndex: number; terms: readonly number[] }>;

/**
 * The WAL of a member under repair, whose database is being replaced by a copy from a peer (the source). It decides
 * which copies the WAL can continue from, and records the chosen one.
 */
export class RepairLog {
  readonly identity: Readonly<{ member: MemberId; cluster: ClusterId }>;
  readonly snapshotRecord: LogMark | undefined;
  readonly #settings: MemberSettings;
  readonly #ports: StartPorts;
  readonly #state: HardState;
  #terms: Terms;
  /** Whether `includeOlderSegments` has run. */
  #hasReadAll = false;

  /** @throws WalError. */
  constructor(settings: MemberSettings, ports: StartPorts) {
    const readResult = read(settings, ports, { includesCovered: false });
    assert(readResult?.tail.state !== undefined, "a member that is repaired has taken part in a cluster");
    const { NodeID, ClusterID } = Metadata.decode(readResult.tail.metadata);
    this.identity = { member: NodeID as MemberId, cluster: ClusterID as ClusterId };
    this.snapshotRecord = readResult.tail.snapshot && decodeSnapshotRecord(readResult.tail.snapshot);
    this.#settings = settings;
    this.#ports = ports;
    this.#state = decodeHardState(readResult.tail.state);
    this.#terms = termsOf(readResult);
  }

  /** A copy must include this entry, because the log has only the later ones. */
  get indexMin(): number {
    return this.#terms.firstIndex - 1;
  }

  /**
   * Also reads the retained entries before the snapshot record, which lowers `indexMin`. A source that has lost its
   * quorum may stay behind that record forever.
   */
  includeOlderSegments(): void {
    if (this.#hasReadAll) return;
    this.#hasReadAll = true;
    try {
      const readResult = read(this.#settings, this.#ports, { includesCovered: true });
      if (readResult !== undefined) this.#terms = termsOf(readResult);
    } catch (error) {
      if (!(error instanceof WalError)) throw error;
      this.#ports.logger.warn("old WAL segments cannot be used for the repair", { error: error.message });
    }
  }

  /** Why the log cannot continue a copy. Undefined when it can. */
  rejectionReason({ index, term }: SnapshotMessage["snapshot"]): string | undefined {
    if (index < this.indexMin) return `its copy ends with entry ${index}, and entry ${this.indexMin} is needed`;
    const isCommitted = index <= Math.max(this.#state.commit, this.snapshotRecord?.index ?? 0);
    const differs = (this.#termAt(index) ?? term) !== term;
    return isCommitted && differs ? `its entry ${index} is not the one that was committed here` : undefined;
  }

  /**
   * Makes the copy the snapshot of the log, durably. As in Raft's InstallSnapshot, later entries are kept
   * unless the log lacks the copy's last entry or contradicts it.
   */
  async continueFrom({ term, snapshot }: SnapshotMessage): Promise<void> {
    const { index } = snapshot;
    // The copy may hold entries that were committed in a later term than this member knows of. If the member
    // stayed in its term, it would acknowledge them to a deposed leader that has other entries at those indexes.
    const termAndVote = term > this.#state.term ? { term, vote: undefined } : this.#state;
    const state = encodeHardState({ ...termAndVote, commit: Math.max(index, this.#state.commit) as LogIndex });
    const keepsEntries = index === this.indexMin || this.#termAt(index) === snapshot.term;
    const { wal } = await openLog(this.#settings, this.#ports, { isWhole: false });
    const snapshotRecord = encodeMark(snapshot);
    await new Promise<void>((done) => {
      wal.append({ reset: keepsEntries ? undefined : snapshotRecord, entries: [], state, mustSync: true }, () => {
        if (keepsEntries) wal.saveSnapshot(snapshotRecord, done);
        else done();
      });
    });
    await wal.close();
  }

  #termAt(index: number): number | undefined {
    return index === this.snapshotRecord?.index
      ? this.snapshotRecord.term
      : this.#terms.terms[index - this.#terms.firstIndex];
  }
}

/** With `includesCovered`, the result also has the retained entries that the snapshot record covers. */
function read(
  settings: MemberSettings,
  ports: StartPorts,
  options: { includesCovered: boolean },
): LogReadResult | undefined {
  return readLog({ directory: settings.walDirectory, ...options }, { disk: ports.logDisk, logger: ports.logger });
}

function termsOf({ entries, tail }: LogReadResult): Terms {
  return {
    firstIndex: entries[0]?.index ?? tail.lastIndex + 1,
    terms: entries.map(({ data }) => decodeEntry(data).term),
  };
}
