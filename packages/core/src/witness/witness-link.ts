import type { Clock, Logger, MemberId } from "@quorate/common";
import { messageOf } from "@quorate/common/internal";
import type { WitnessRecord } from "./claims.js";
import type { StoredRecord } from "./record-format.js";
import { StoreMismatch } from "./store-mismatch.js";
import type { WitnessClient } from "./witness-client.js";

/**
 * In periods (about one election timeout each). The time between two reads grows within these bounds while nothing
 * changes.
 */
const readIntervalPeriods = { min: 0.25, degradedMax: 5, healthyMax: 60 };

/** Makes one call to the witness at a time, decides when to read it, and remembers how the last call ended. */
export class WitnessLink {
  readonly client: WitnessClient;
  /**
   * Whether the peer is known to see a different store. It is loaded by the first read that succeeds, and so before any
   * claim.
   */
  readonly mismatch: StoreMismatch;
  /** Why the last call failed. */
  problem: string | undefined;
  /** When a call last succeeded. */
  reachedAtMs: number | undefined;
  readonly #periodMs: number;
  readonly #ports: Readonly<{ clock: Clock; logger: Logger; failed(): void }>;
  #call: Promise<unknown> | undefined;
  #endedAtMs = Number.NEGATIVE_INFINITY;
  /** The latest record must be read again before its successor is created. */
  #needsRead = true;
  /** Successful reads do not show that a store which has rejected a write works again. */
  #hasWriteFailed = false;
  /** The term and trouble that `isReadDue` was last given, and since when they have been the same. */
  #situation = { name: "", sinceMs: 0 };

  constructor(
    client: WitnessClient,
    self: MemberId,
    periodMs: number,
    ports: Readonly<{ clock: Clock; logger: Logger; failed(): void }>,
  ) {
    this.client = client;
    this.mismatch = new StoreMismatch(client, self);
    this.#periodMs = periodMs;
    this.#ports = ports;
  }

  get isBusy(): boolean {
    return this.#call !== undefined;
  }

  /** The latest record, if it was read so recently that creating its successor is likely to succeed. */
  get fresh(): StoredRecord | undefined {
    const isRecent = this.#nowMs - this.#endedAtMs <= readIntervalPeriods.min * this.#periodMs;
    return isRecent && !this.#needsRead ? this.client.latest : undefined;
  }

  /** @param trouble names what is wrong, and is empty if nothing is. Each change of it, or of the term, starts frequent reads. */
  isReadDue(trouble: string, term: number): boolean {
    const name = `${term} ${trouble}`;
    if (name !== this.#situation.name) this.#situation = { name, sinceMs: this.#nowMs };
    const { min, degradedMax, healthyMax } = readIntervalPeriods;
    const elapsed = (this.#nowMs - this.#situation.sinceMs) / this.#periodMs;
    // Reads continue afterwards, because a creation that has timed out may still take effect.
    const isHealthy = trouble === "" && this.problem === undefined;
    const periods = isHealthy ? Math.min(healthyMax, elapsed / 2) : Math.min(degradedMax, elapsed / 10);
    return this.#nowMs - this.#endedAtMs >= Math.max(min, periods) * this.#periodMs;
  }

  /** Never rejects. If a call is in progress, its result stands for this one. */
  async read({ testsWrite }: { testsWrite: boolean }): Promise<void> {
    await (this.#call ??
      this.#run(async () => {
        await Promise.all([this.client.refresh(), this.mismatch.load()]);
        await this.client.identify();
        if (testsWrite || this.#hasWriteFailed) await this.#write(() => this.client.testWrite());
        this.#needsRead = false;
      }));
  }

  /** @returns true if the record certainly exists, and is this member's. */
  async append(record: WitnessRecord): Promise<boolean> {
    let isCreated = false;
    await this.#run(async () => {
      isCreated = await this.#write(() => this.client.append(record));
      // Whatever the outcome, the next record needs a new read first, which limits the rate of records.
      this.#needsRead = true;
    });
    return isCreated;
  }

  get #nowMs(): number {
    return this.#ports.clock.monotonicMs();
  }

  async #write<T>(call: () => Promise<T>): Promise<T> {
    this.#hasWriteFailed = true;
    const result = await call();
    this.#hasWriteFailed = false;
    return result;
  }

  async #run(call: () => Promise<void>): Promise<void> {
    // A read for a status may have begun while a candidate stored its vote.
    const before = this.#call;
    const running = (before === undefined ? call() : before.then(call)).then(
      () => this.#ended(undefined),
      (error: unknown) => this.#ended(messageOf(error)),
    );
    this.#call = running;
    await running;
    if (this.#call === running) this.#call = undefined;
  }

  #ended(error: string | undefined): void {
    const { logger, failed } = this.#ports;
    const fields = { "witness-url": this.client.address.url };
    this.#endedAtMs = this.#nowMs;
    if (error === undefined) this.reachedAtMs = this.#endedAtMs;
    else {
      this.#needsRead = true;
      failed();
    }
    if (error !== undefined && this.problem === undefined) logger.warn("cannot use the witness", { ...fields, error });
    if (error === undefined && this.problem !== undefined) logger.info("the witness responds again", fields);
    this.problem = error;
  }
}
