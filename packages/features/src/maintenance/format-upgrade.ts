import type { Logger } from "@quorate/common";
import type { StoreOptions } from "@quorate/core/contract";
import type { MemberFiles } from "@quorate/datadir";
import type { MemberState } from "@quorate/state-machine";

type Dependencies = Readonly<{ state: MemberState; files: MemberFiles }>;

/** Upgrades this member's database from format 1 to format 2. Every supported release reads both. */
export class FormatUpgrade {
  readonly #dependencies: Dependencies;
  /** The newest format that this member's settings allow. */
  readonly #accepted: number;
  readonly #logger: Logger;
  #isUpgrading = false;
  #isRecorded: boolean;

  constructor(
    dependencies: Dependencies,
    { store }: { store: Pick<StoreOptions, "dataFormatMax"> },
    ports: { logger: Logger },
  ) {
    this.#dependencies = dependencies;
    this.#accepted = store.dataFormatMax ?? 2;
    this.#logger = ports.logger;
    this.#isRecorded = dependencies.files.has("format");
  }

  /**
   * Upgrades the database if that is due. Call it only while this member has applied an entry of the current term, so
   * that a member which its cluster rejects keeps its format.
   */
  check(): void {
    const { mvcc, compatibility } = this.#dependencies.state;
    if (mvcc.format === 2) return this.#record();
    if (this.#accepted < 2 || compatibility.isMigrating || this.#isUpgrading) return;
    this.#isUpgrading = true;
    mvcc
      .upgradeFormat()
      .catch((error: unknown) =>
        this.#logger.debug("the database was not upgraded this time", { error: String(error) }),
      )
      .finally(() => {
        this.#isUpgrading = false;
      });
  }

  /** Writes the file `format`. It tells a later start that this member has run, without opening the database. */
  #record(): void {
    if (this.#isRecorded) return;
    this.#isRecorded = true;
    this.#dependencies.files.write("format", "2\n").catch((error: unknown) => {
      this.#logger.warn("failed to record the data format", { error: String(error) });
    });
  }
}
