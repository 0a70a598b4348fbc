import { jsonCodec } from "./codec.js";
import type { Context } from "./context.js";
import { electionTicks, mebibyte } from "./options.js";
import { encodeProposal } from "./proposal-codec.js";
import { messageOf } from "./replica-error.js";
import type { SnapshotFile } from "./snapshot-files.js";
import { StateSummarizer, type StateSummary } from "./state-summary.js";

/**
 * The member whose state is adopted. `epoch` identifies its incarnation (one run of its process), since another one
 * might encode the state differently.
 */
export type AdoptionSource = Readonly<{ id: string; name: string; epoch: number }>;

/** `summary` is a fingerprint of the sent state, against which each member checks the state that it restores. */
type FinalStep = Readonly<{ kind: "finish"; summary: StateSummary } | { kind: "cancel"; reason: string }>;
type Step = Readonly<{ kind: "chunk" }> | FinalStep;
/**
 * A step is one log entry of an adoption. It counts only in the adoption that began at `index`, after exactly
 * `position` chunks, so it can be resent.
 */
type PositionedStep = Step & Readonly<{ index: number; position: number }>;

const chunkBytes = mebibyte;
const firstRetryTicks = electionTicks / 2;
const stallTicksMin = 5 * electionTicks;

/**
 * An adoption repairs diverged members by replacing every member's state with that of one source member. The source
 * sends its state through the Raft log in chunks. From the entry that begins the adoption to the one that finishes or
 * cancels it, members ignore all other proposals and take no snapshots. Their states change only at the finishing
 * entry, when a majority has stored all chunks.
 */
export class Adoption {
  readonly source: AdoptionSource;
  /** Set when the last entry has been applied. */
  end: FinalStep | undefined;
  readonly #context: Context;
  readonly #index: number;
  readonly #propose: (data: Uint8Array) => void;
  /** The chunks received so far, as views of log entries. Together they have the format of a snapshot file. */
  readonly #chunks: Uint8Array[] = [];
  /** The step that this member has proposed and that has not been applied yet. */
  #unconfirmed: { data: Uint8Array; retryAtTicks: number; resolve(): void } | undefined;
  #sending: Promise<void> | undefined;
  /** Ticks since the adoption began or its last step was applied. */
  #idleTicks = 0;
  #isStopped = false;

  constructor(context: Context, begin: { index: number; source: AdoptionSource }, propose: (data: Uint8Array) => void) {
    this.#context = context;
    this.#index = begin.index;
    this.source = begin.source;
    this.#propose = propose;
  }

  /** On the source member, starts sending the state after `saving`, the snapshot in progress, has finished. */
  start(saving: Promise<void> | undefined): void {
    const { id, epoch } = this.#context.storage;
    if (this.source.id !== String(id)) return;
    this.#sending = Promise.resolve(saving)
      .then(() => (this.source.epoch === epoch ? this.#sendState() : this.#send(this.#cancellation("has restarted"))))
      .catch((error) => this.#send(this.#cancellation(`cannot take a snapshot (${messageOf(error).slice(0, 1000)})`)));
  }

  apply(payload: Uint8Array): void {
    const headerEnd = payload.indexOf(0);
    const step = jsonCodec.decode(payload.subarray(0, headerEnd)) as PositionedStep;
    if (step.index !== this.#index || step.position !== this.#chunks.length) return;
    if (step.kind === "chunk") this.#chunks.push(payload.subarray(headerEnd + 1));
    else this.end = step;
    this.#idleTicks = 0;
    this.#unconfirmed?.resolve();
    this.#unconfirmed = undefined;
  }

  /** The source resends a lost step, and the leader cancels an adoption that makes no progress. */
  tick(isLeader: boolean): void {
    if (this.#isOver) return;
    const { requestTimeoutMs, tickMs } = this.#context.settings;
    const idleTicks = ++this.#idleTicks;
    if (this.#unconfirmed !== undefined && idleTicks >= this.#unconfirmed.retryAtTicks) {
      this.#unconfirmed.retryAtTicks = idleTicks + Math.min(idleTicks, 2 * electionTicks);
      this.#propose(this.#unconfirmed.data);
    }
    const isStalled = idleTicks >= Math.max(stallTicksMin, requestTimeoutMs / tickMs);
    if (isLeader && isStalled && idleTicks % electionTicks === 0)
      this.#propose(this.#encode(this.#cancellation("has stopped sending its state")));
  }

  /** Resolves when this adoption no longer reads the user's state machine. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#unconfirmed?.resolve();
    await this.#sending;
  }

  /** Writes the received chunks to a new snapshot file, from which the state can be restored. */
  async writeFile(): Promise<SnapshotFile> {
    const writer = this.#context.storage.files.create();
    try {
      for (const chunk of this.#chunks) await writer.write(chunk);
      return await writer.finish();
    } catch (error) {
      writer.discard();
      throw error;
    }
  }

  get #isOver(): boolean {
    return this.#isStopped || this.end !== undefined;
  }

  async #sendState(): Promise<void> {
    const { settings, ports } = this.#context;
    const summarizer = new StateSummarizer();
    let parts: Uint8Array[] = [];
    let bytes = 0;
    let sentMs = ports.clock.monotonicMs();
    const flush = async (): Promise<void> => {
      const all = Buffer.concat(parts);
      [parts, bytes] = [[], 0];
      for (let at = 0; at < all.length; at += chunkBytes)
        await this.#send({ kind: "chunk" }, all.subarray(at, at + chunkBytes));
      sentMs = ports.clock.monotonicMs();
    };
    for await (const record of settings.machine.records(summarizer)) {
      const length = Buffer.allocUnsafe(4);
      length.writeUInt32BE(record.length);
      parts.push(length, record);
      bytes += length.length + record.length;
      // A slow stream sends short chunks, so that the leader sees its progress.
      if (bytes >= chunkBytes / 2 || ports.clock.monotonicMs() - sentMs >= settings.tickMs) await flush();
      if (this.#isOver) return;
    }
    await flush();
    await this.#send({ kind: "finish", summary: summarizer.summary });
  }

  /** Resolves when the step has been applied, or the adoption is over. */
  async #send(step: Step, chunk?: Uint8Array): Promise<void> {
    if (this.#isOver) return;
    const data = this.#encode(step, chunk);
    await new Promise<void>((resolve) => {
      this.#unconfirmed = { data, retryAtTicks: this.#idleTicks + firstRetryTicks, resolve };
      this.#propose(data);
    });
  }

  #cancellation(problem: string): FinalStep {
    return { kind: "cancel", reason: `"${this.source.name}" ${problem}` };
  }

  /** The payload is the step as JSON, a zero byte and the chunk. */
  #encode(step: Step, chunk: Uint8Array = new Uint8Array()): Uint8Array {
    const header = jsonCodec.encode({
      ...step,
      index: this.#index,
      position: this.#chunks.length,
    } satisfies PositionedStep);
    const payload = Buffer.concat([header, Uint8Array.of(0), chunk]);
    // No request waits for a step, so the fields that identify and order a member's proposals are 0.
    return encodeProposal({
      isAdoption: true,
      proposer: 0,
      epoch: 0,
      sequence: 0,
      previous: 0,
      trace: undefined,
      payload,
    });
  }
}
