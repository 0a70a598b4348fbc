import type { Logger } from "@quorate/common";
import type { Backup, CopyPurpose, LiveBackup, Mvcc } from "@quorate/mvcc";
import { internalsOf } from "@quorate/mvcc/internal";

/** Asks the store for copies of the database, and names their purpose. The owner of the file decides when each is made. */
export class CopyGate {
  readonly #mvcc: Mvcc;
  readonly #logger: Logger;
  /** The last live backup. If it was not read to its end, the next peer gets a copy. */
  #live: LiveBackup | undefined;
  #hasFallenBack = false;
  #mayHoldFile = true;

  constructor(mvcc: Mvcc, logger: Logger) {
    this.#mvcc = mvcc;
    this.#logger = logger;
  }

  /** @see Mvcc.backup */
  backup(purpose: CopyPurpose, signal: AbortSignal): Promise<Backup> {
    return this.#mvcc.backup(signal, { purpose });
  }

  /**
   * A live backup, or else a copy. A copy is slower, but it survives any write rate and link speed,
   * and its failure reports a corrupt database.
   * @param options `isVerifiedFirst`: no byte may leave before the verification has ended.
   * @throws as `backup`.
   */
  async forPeer(signal: AbortSignal, { isVerifiedFirst }: { isVerifiedFirst: boolean }): Promise<Backup | LiveBackup> {
    const live = await this.#openLive();
    try {
      if (isVerifiedFirst) await live?.verified;
      if (live !== undefined) return live;
    } catch (error) {
      this.#logger.warn("cannot send the database file itself; making a copy", { error: String(error) });
    }
    return this.backup("peer", signal);
  }

  /** The member is about to stop, and its last checkpoint must not wait for a transfer. */
  releaseFile(): void {
    this.#mayHoldFile = false;
    this.#live?.close();
  }

  /** @throws MvccError "mvcc/no-space" if a copy for a peer would not fit, even in the place of all others. */
  checkSpaceForPeer(): Promise<void> {
    return internalsOf(this.#mvcc).owner.checkSpaceForPeer(this.#mvcc.size().inUseBytes + this.#mvcc.headBytes());
  }

  async #openLive(): Promise<LiveBackup | undefined> {
    const last = this.#live;
    if (last !== undefined && last.readBytes < last.sizeBytes && !this.#hasFallenBack) {
      this.#hasFallenBack = true;
      return undefined;
    }
    const live = this.#mayHoldFile ? await this.#mvcc.liveBackup() : undefined;
    if (live === undefined || !this.#mayHoldFile) return void live?.close();
    this.#live = live;
    this.#hasFallenBack = false;
    return live;
  }
}
