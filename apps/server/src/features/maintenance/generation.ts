import type { Logger } from "@quorate/common";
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
  /** No entry up to this index is a request. */
  #searched = 0;

  constructor(parts: Parts, logger: Logger) {
    this.#parts = parts;
    this.#logger = logger;
    this.#isMigrated = parts.files.has("migration");
    this.#recorded = readGeneration(parts.files);
  }

  /** An admitted peer has stated its generation. That counts if this member's log may have dropped the first request. */
  heard(generation: string | undefined): void {
    this.#heard = generation ?? this.#heard;
  }

  /** Finds and records it, once the first request has been applied. */
  settle(): string | undefined {
    if (this.#recorded !== undefined || this.#isMigrated) return this.#recorded;
    const { log, state, files } = this.#parts;
    const applied = state.mvcc.applied.index;
    const isWhole = log.firstIndex <= this.#searched + 1;
    this.#recorded = isWhole ? generationOf(log, { after: this.#searched, applied }) : this.#heard;
    if (isWhole) this.#searched = applied;
    if (this.#recorded === undefined) return undefined;
    files.write("generation", `${this.#recorded}\n`).catch((error: unknown) => {
      this.#logger.warn("failed to record the origin of the data", { error: String(error) });
    });
    return this.#recorded;
  }
}
