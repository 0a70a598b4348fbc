import type { Logger, LogIndex } from "@quorate/common";
import type { MemberFiles } from "@quorate/datadir";
import type { MemoryLog } from "@quorate/raft";
import type { MemberState } from "@quorate/state-machine";
import { generationOf } from "../../start/handshake/claim.js";

type Parts = Readonly<{ state: MemberState; log: MemoryLog; files: MemberFiles }>;

export function readGeneration(files: MemberFiles): string | undefined {
  return /^[0-9a-f]{12}$/m.exec(files.read("generation") ?? "")?.[0];
}

/**
 * The generation of a cluster that was bootstrapped empty. Members that lose their data and bootstrap again derive the
 * same IDs, and would otherwise overwrite the log of a member that still has the data.
 */
export class Generation {
  readonly #parts: Parts;
  readonly #logger: Logger;
  /** Entries that came from etcd need not have the same bytes on all members. */
  readonly #isMigrated: boolean;
  #recorded: string | undefined;
  #heard: string | undefined;

  constructor(parts: Parts, logger: Logger) {
    this.#parts = parts;
    this.#logger = logger;
    this.#isMigrated = parts.files.has("migration");
    this.#recorded = readGeneration(parts.files);
  }

  /** An admitted peer has stated its generation. That counts if this member's log does not begin with the first entry. */
  heard(generation: string | undefined): void {
    this.#heard = generation ?? this.#heard;
  }

  /** Finds and records it. Call it only once the log has an entry of a leader. */
  settle(): string | undefined {
    if (this.#recorded !== undefined || this.#isMigrated) return this.#recorded;
    const { log, state, files } = this.#parts;
    const isWhole = log.at(1 as LogIndex) !== undefined;
    this.#recorded = isWhole ? generationOf(log, { after: 0, applied: state.mvcc.applied.index }) : this.#heard;
    if (this.#recorded === undefined) return undefined;
    files.write("generation", `${this.#recorded}\n`).catch((error: unknown) => {
      this.#logger.warn("failed to record the origin of the data", { error: String(error) });
    });
    return this.#recorded;
  }
}
