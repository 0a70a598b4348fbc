import type { Logger } from "@quorate/common";
import { messageOf } from "@quorate/common/internal";
import type { MemberFiles } from "@quorate/datadir";

/** The JSON content of the file `witness`. `marks` are the store's fingerprints, as `identify` returns them. */
type WitnessFile = Readonly<{ witness: string; marks: readonly string[] }>;

/**
 * Remembers the witness store that this member has last verified with its peer. A copy of that store has valid records
 * too, but lacks the peer's later ones, so the fingerprints are kept on the member's own disk.
 */
export class VerifiedStore {
  readonly #witness: string;
  readonly #files: Pick<MemberFiles, "read" | "write">;
  readonly #logger: Logger;
  #fingerprints: readonly string[] | undefined;
  #isSaved = true;

  /** @param witness the ID of the current witness. A file about another witness is ignored. */
  constructor(witness: string, files: Pick<MemberFiles, "read" | "write">, logger: Logger) {
    this.#witness = witness;
    this.#files = files;
    this.#logger = logger;
    try {
      const text = files.read("witness");
      const content = text === undefined ? undefined : (JSON.parse(text) as WitnessFile);
      this.#fingerprints = content?.witness === witness ? [...content.marks] : undefined;
    } catch (error) {
      logger.warn("cannot read which store of the witness was verified", { error: messageOf(error) });
      this.#fingerprints = [];
    }
  }

  /** Whether this member has never verified a store of this witness. */
  get isUnknown(): boolean {
    return this.#fingerprints === undefined;
  }

  /** Whether a store with these fingerprints is the verified one. */
  matches(marks: readonly string[]): boolean {
    return marks.some((mark) => this.#fingerprints?.includes(mark));
  }

  /**
   * Replaces the fingerprints. Without any, no store is verified. Each call repeats a failed write.
   * @returns an error message if they could not be written to disk.
   */
  async set(fingerprints: readonly string[]): Promise<string | undefined> {
    if (this.#isSaved && this.#fingerprints?.join() === fingerprints.join()) return undefined;
    this.#fingerprints = fingerprints;
    this.#isSaved = false;
    try {
      await this.#files.write(
        "witness",
        `${JSON.stringify({ witness: this.#witness, marks: fingerprints } satisfies WitnessFile)}\n`,
      );
      this.#isSaved = this.#fingerprints === fingerprints;
      return undefined;
    } catch (error) {
      this.#logger.warn("cannot record which store of the witness is verified", { error: messageOf(error) });
      return `it cannot record the result on its disk: ${messageOf(error)}`;
    }
  }
}
