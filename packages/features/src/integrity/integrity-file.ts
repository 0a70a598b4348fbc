import type { Clock, Logger } from "@quorate/common";
import { productVersion } from "@quorate/common/internal";
import { microseconds } from "@quorate/core/tracing";
import type { MemberFiles } from "@quorate/datadir";
import type { IntegrityCondition } from "@quorate/proto/internal";

/** One completed repair. */
export type Repair = Readonly<{
  atMs: number;
  reason: string;
  /** The member whose database was copied, in hexadecimal. Absent when the member's own files were enough. */
  source?: string | undefined;
  isRequested?: boolean | undefined;
  /** The version that made the repair. Absent up to 0.2.0. */
  version?: string | undefined;
}>;

type Contents = Readonly<{
  /** The next scrub, a full verification of the WAL and the database, is due one interval after this time. */
  scheduledFromMs?: number | undefined;
  scrubbedAtMs?: number | undefined;
  /** The member has restarted for a repair, but neither a repair nor a successful scrub has completed since. */
  isUnrepaired?: boolean | undefined;
  repairCount: number;
  /** The latest repairs, oldest first. */
  repairs: readonly Repair[];
}>;

const repairsKept = 16;
/** A member that needs more automatic repairs within this time stops. The time spans several daily scrubs. */
export const repairWindowDays = 7;
const repairsMaxDefault = 3;

/**
 * The scrub schedule and the repair history of a member. They describe its disk, so they are kept
 * beside the database and survive its replacement. Losing them endangers no data.
 */
export class IntegrityFile {
  readonly #files: MemberFiles;
  readonly #ports: Readonly<{ clock: Clock; logger: Logger }>;
  #contents: Contents;

  constructor(files: MemberFiles, ports: { clock: Clock; logger: Logger }) {
    this.#files = files;
    this.#ports = ports;
    this.#contents = read(files);
  }

  get contents(): Contents {
    return this.#contents;
  }

  /** An upgrade may have removed the cause, so only the automatic repairs of this version count. */
  get recentRepairs(): number {
    const sinceMs = this.#ports.clock.wallMs() - repairWindowDays * 24 * 3_600_000;
    return this.#contents.repairs.filter(
      ({ atMs, isRequested, version }) => atMs > sinceMs && isRequested !== true && version === productVersion,
    ).length;
  }

  /** True when a start would refuse another automatic repair. */
  isAtRepairLimit({ integrity }: Readonly<{ integrity?: { repairsMax?: number | undefined } | undefined }>): boolean {
    return this.recentRepairs >= (integrity?.repairsMax ?? repairsMaxDefault);
  }

  condition(): Partial<IntegrityCondition> {
    const { scrubbedAtMs = 0, repairCount, repairs } = this.#contents;
    const last = repairs.at(-1);
    return {
      scrubTimeUs: microseconds(scrubbedAtMs),
      repairs: BigInt(repairCount),
      repairTimeUs: microseconds(last?.atMs ?? 0),
      repairReason: last?.reason ?? "",
      repairSource: BigInt(`0x${last?.source ?? 0}`),
      repairRequested: last?.isRequested === true,
    };
  }

  addRepair(repair: Omit<Repair, "atMs" | "version">): Promise<void> {
    const { repairCount, repairs } = this.#contents;
    const added = { ...repair, atMs: this.#ports.clock.wallMs(), version: productVersion };
    return this.update({
      repairCount: repairCount + 1,
      repairs: [...repairs, added].slice(-repairsKept),
      isUnrepaired: undefined,
    });
  }

  /** Takes effect at once. Never rejects. */
  update(change: Partial<Contents>): Promise<void> {
    this.#contents = { ...this.#contents, ...change };
    return this.#files.write("integrity", `${JSON.stringify(this.#contents)}\n`).catch((error: unknown) => {
      const fields = { path: this.#files.path("integrity"), error: String(error) };
      this.#ports.logger.warn("failed to record a scrub or repair", fields);
    });
  }
}

/** The disk may be corrupting data, so a file that fails validation is treated as absent. */
function read(files: MemberFiles): Contents {
  try {
    const found = JSON.parse(files.read("integrity") ?? "") as Contents;
    const { scheduledFromMs = 0, scrubbedAtMs = 0, repairCount, repairs } = found;
    const times = [scheduledFromMs, scrubbedAtMs, ...repairs.map(({ atMs }) => atMs)];
    const isValid = ({ reason, source = "0" }: Repair): boolean =>
      typeof reason === "string" && /^[\da-f]+$/.test(source);
    if (Number.isSafeInteger(repairCount) && times.every(Number.isFinite) && repairs.every(isValid)) return found;
  } catch {
    // Missing, or no JSON.
  }
  return { repairCount: 0, repairs: [] };
}
