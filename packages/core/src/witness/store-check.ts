import type { MemberId } from "@quorate/common";
import { messageOf } from "@quorate/common/internal";
import type { CorePorts } from "../contract/core-options.js";
import type { OtherMembers } from "../peers/other-members.js";
import { PeerRequestKind } from "../peers/peer-requests.js";
import { fromJson, type ReadBackResponse, type ReadBackRequest, readBack, toJson } from "./read-back.js";
import type { VerifiedStore } from "./verified-store.js";
import type { WitnessLink } from "./witness-link.js";

/**
 * The time between two checks, and how long a result counts. Neither grows with the election timeout, because the
 * status must be at most two minutes old.
 */
const everyMs = 90_000;
const validMs = 115_000;
const retryMs = { min: 1000, max: 30_000 };
const responseTimeoutMs = 10_000;
/** A request for the status accepts a check of this age, and waits this long for a new one. */
const statusRequest = { ageMsMax: 10_000, waitMs: 2500 };
/** Members may lack the permission to delete, so they overwrite. A new name also limits the versions of one object. */
const renameEveryMs = 3_600_000;
/** Larger than a claim's record, so that a quota with a few bytes left fails the check too. */
const textBytes = 300;

const notCheckedYetMessage = "the first check with its peer has not finished";
const noResponseMessage = "its peer has not answered";
export const differentStores = "its peer sees a different store at this URL";

export type CheckDependencies = Readonly<{
  otherMembers: Pick<OtherMembers, "requestAll">;
}>;
type Ports = Pick<CorePorts, "clock" | "logger" | "random"> & Readonly<{ failed(): void }>;

/**
 * Verifies that both voters use the same witness store. Otherwise each could claim the right to continue alone in its
 * own copy. The check stores a new object, has the peer read it back, and searches for the latest record as after a
 * restart. It runs in parallel with the link's calls, so a claim does not wait for it.
 *
 * A member claims only at a store where a check has passed. A later failure there changes only the status, unless it
 * proves that the stores differ.
 * @see contributing/decisions/0078-witness-claims.md
 */
export class StoreCheck {
  /** Why this member's own part of the last check failed. */
  problem: string | undefined;
  /** Makes this member's calls to the witness. */
  readonly #link: WitnessLink;
  readonly #verified: VerifiedStore;
  readonly #self: MemberId;
  readonly #dependencies: CheckDependencies;
  readonly #ports: Ports;
  /** The other voter, while it is connected. */
  #peer: MemberId | undefined;
  /** The peer has reconnected since the last check began. */
  #hasPeerReconnected = false;
  #unverifiedReason: string | undefined = notCheckedYetMessage;
  /** Whether this member has seen what the peer stored last. */
  #hasReadPeer = false;
  #running: Promise<void> | undefined;
  #startedAtMs = Number.NEGATIVE_INFINITY;
  #passedAtMs = Number.NEGATIVE_INFINITY;
  #dueAtMs = Number.NEGATIVE_INFINITY;
  #retryMs = retryMs.min;
  /** The object that this member overwrites in each check. */
  #object: Readonly<{ name: string; createdAtMs: number }> | undefined;

  constructor(
    link: WitnessLink,
    verified: VerifiedStore,
    self: MemberId,
    dependencies: CheckDependencies,
    ports: Ports,
  ) {
    this.#link = link;
    this.#verified = verified;
    this.#self = self;
    this.#dependencies = dependencies;
    this.#ports = ports;
  }

  /** Why the peer is not known to see what this member stores. */
  get unverified(): string | undefined {
    return (
      this.#unverifiedReason ??
      (this.#nowMs - this.#passedAtMs > validMs ? "no check has finished recently" : undefined)
    );
  }

  /** Whether a check has passed at the store that this member has read last, perhaps before a restart. */
  get isStoreVerified(): boolean {
    const { client } = this.#link;
    // Only release 0.6.0, which did not record its verified store, can have made this claim. Its member may have no
    // peer to ask.
    if (this.#verified.isUnknown) return client.latest?.members.join() === `${this.#self}`;
    return this.#verified.matches(client.fingerprints);
  }

  /** A peer that was away may have returned with other settings. It may also have been busy, so the last result stands. */
  setPeer(peer: MemberId | undefined): void {
    if (peer === this.#peer) return;
    this.#peer = peer;
    if (peer === undefined) return;
    this.#hasPeerReconnected = true;
    this.#retryMs = retryMs.min;
    this.#dueAtMs = this.#startedAtMs + retryMs.min;
  }

  /** No check runs while the link has a problem, because the link retries its own calls. */
  runIfDue(): void {
    // A shared directory may have been mounted from another source since the last check.
    const hasMoved = this.#unverifiedReason === undefined && !this.isStoreVerified && this.#peer !== undefined;
    if ((hasMoved || this.#nowMs >= this.#dueAtMs) && this.#link.problem === undefined) void this.#run();
  }

  /** Runs a check for a status request, unless one has just passed. It never rejects. */
  runNow(): Promise<void> {
    if (this.#hasJustPassed) return Promise.resolve();
    return new Promise((resolve) => {
      const timer = this.#ports.clock.after(statusRequest.waitMs, resolve);
      // A check that began earlier may have missed the peer, or met a fault that has ended.
      const isJoined = this.#running !== undefined;
      const again = () => ((isJoined || this.#hasPeerReconnected) && !this.#hasJustPassed ? this.#run() : undefined);
      void this.#run()
        .then(again)
        .then(() => {
          timer.cancel();
          resolve();
        });
    });
  }

  /** Serves the read-back request of the peer's check. */
  async respond(readBackRequest: ReadBackRequest, from: MemberId): Promise<ReadBackResponse> {
    const response = await readBack(this.#link, readBackRequest);
    if ("error" in response) return response;
    const error = response.outcome === "read" ? await this.#invalidateOtherStore() : undefined;
    if (error !== undefined) return { error };
    this.#hasReadPeer = response.outcome === "read";
    if (response.outcome === "created") this.#recordMismatch(from);
    this.#forgetMismatch();
    return response;
  }

  /**
   * The peer will claim at the store in which this member has read its object. So this member must not claim at
   * another one, even if it restarts with its old settings. @returns why that is not certain.
   */
  async #invalidateOtherStore(): Promise<string | undefined> {
    if (this.#verified.isUnknown) return undefined;
    const { client } = this.#link;
    return client.identify().then(() => (this.isStoreVerified ? undefined : this.#verified.set([])), messageOf);
  }

  get #nowMs(): number {
    return this.#ports.clock.monotonicMs();
  }

  get #hasJustPassed(): boolean {
    const hasPassed = this.#unverifiedReason === undefined && this.isStoreVerified;
    return hasPassed && !this.#hasPeerReconnected && this.#nowMs - this.#passedAtMs < statusRequest.ageMsMax;
  }

  #run(): Promise<void> {
    this.#running ??= this.#check().finally(() => {
      this.#running = undefined;
    });
    return this.#running;
  }

  async #check(): Promise<void> {
    const [link, peer] = [this.#link, this.#peer];
    this.#startedAtMs = this.#nowMs;
    this.#hasPeerReconnected = false;
    // The call in progress may not test a write.
    if (link.isBusy) await link.read({ testsWrite: false });
    await link.read({ testsWrite: true });
    const { fingerprints } = link.client;
    let unverifiedReason = link.problem;
    if (unverifiedReason === undefined) {
      try {
        void link.mismatch.save();
        unverifiedReason = await this.#writeAndConfirm(peer);
        if (unverifiedReason === undefined && peer !== undefined)
          unverifiedReason = await this.#verified.set(fingerprints);
        await link.client.checkSearch();
        this.#recordProblem(undefined);
      } catch (error) {
        unverifiedReason = messageOf(error);
        this.#recordProblem(unverifiedReason);
      }
    }
    const isSettled = unverifiedReason === undefined && !this.#hasPeerReconnected;
    this.#dueAtMs = isSettled ? this.#startedAtMs + everyMs : this.#nowMs + this.#retryMs;
    this.#retryMs = unverifiedReason === undefined ? retryMs.min : Math.min(2 * this.#retryMs, retryMs.max);
    if (peer === undefined) return;
    this.#unverifiedReason = unverifiedReason;
    this.#passedAtMs = this.#startedAtMs;
    this.#forgetMismatch();
  }

  /** Stores a new text. @returns why the peer has not confirmed it. */
  async #writeAndConfirm(peer: MemberId | undefined): Promise<string | undefined> {
    const { client, mismatch } = this.#link;
    const text = this.#randomHex(textBytes);
    const old = this.#object;
    // A store may refuse or cache an overwrite, and still accept a claim. Only a new name decides against it.
    if (old !== undefined && this.#nowMs - old.createdAtMs < renameEveryMs) {
      const response = await client.replace(old.name, Buffer.from(text)).then(
        () => this.#confirm(peer, { name: old.name, text }),
        () => undefined,
      );
      if (response !== undefined && (!response.isOutdated || mismatch.isKnown(peer))) return response.unverifiedReason;
    }
    const name = `${client.address.id}/check-${this.#self.toString(16)}-${this.#randomHex(16)}`;
    if (!(await client.create(name, Buffer.from(text)))) throw new Error("it refuses a new name as if that existed");
    this.#object = { name, createdAtMs: this.#nowMs };
    return (await this.#confirm(peer, { name, text })).unverifiedReason;
  }

  async #confirm(
    peer: MemberId | undefined,
    object: Omit<ReadBackRequest, "record">,
  ): Promise<Readonly<{ unverifiedReason?: string | undefined; isOutdated?: true }>> {
    if (peer === undefined) return {};
    const { otherMembers } = this.#dependencies;
    const readBackRequest: ReadBackRequest = { ...object, record: this.#link.client.latest?.number ?? 0 };
    const codec = { decode: fromJson<ReadBackResponse> };
    const options = { members: [peer], timeoutMs: responseTimeoutMs };
    // The peer's response, if one has arrived in time.
    const respond = (
      await otherMembers.requestAll(PeerRequestKind.witnessReadBack, toJson(readBackRequest), codec, options)
    )[0]?.response;
    if (respond === undefined) return { unverifiedReason: noResponseMessage };
    if ("error" in respond) return { unverifiedReason: `its peer cannot read what it has stored: ${respond.error}` };
    if (respond.outcome === "read") return {};
    if (respond.outcome === "created") return { unverifiedReason: this.#recordMismatch(peer) };
    return { unverifiedReason: "its peer does not get what it has just stored", isOutdated: true };
  }

  #recordMismatch(peer: MemberId): string {
    const { mismatch, client } = this.#link;
    if (!mismatch.isKnown(peer)) {
      const message = "the two voters see different stores at the witness's URL; this member will not claim";
      this.#ports.logger.warn(message, { "witness-url": client.address.url });
      // Somebody may have deleted the object before it was read. The next checks of both members then correct this.
      this.#dueAtMs = this.#startedAtMs + retryMs.min;
    }
    mismatch.set(peer);
    this.#hasReadPeer = false;
    this.#unverifiedReason = differentStores;
    return differentStores;
  }

  /**
   * Clears a mismatch once checks have passed in both directions, because one store may be a one-way replica of the
   * other.
   */
  #forgetMismatch(): void {
    const { mismatch, client } = this.#link;
    if (this.#unverifiedReason !== undefined || !this.#hasReadPeer || !mismatch.isKnown(this.#peer)) return;
    mismatch.set(undefined);
    this.#ports.logger.info("both voters see the same witness again", { "witness-url": client.address.url });
  }

  #recordProblem(error: string | undefined): void {
    const { logger, failed } = this.#ports;
    const fields = { "witness-url": this.#link.client.address.url };
    if (error !== undefined) failed();
    if (error !== undefined && this.problem === undefined)
      logger.warn("the witness fails its check", { ...fields, error });
    if (error === undefined && this.problem !== undefined) logger.info("the witness passes its check again", fields);
    this.problem = error;
  }

  #randomHex(length: number): string {
    return Buffer.from(this.#ports.random.bytes(length / 2)).toString("hex");
  }
}
