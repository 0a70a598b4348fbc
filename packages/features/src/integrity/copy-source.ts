import { assert, type MemberId } from "@quorate/common";
import { formatGoBytes } from "@quorate/common/internal";
import type { CoreView } from "@quorate/core";
import { PeerRequestKind } from "@quorate/core/peers";
import type { Backup } from "@quorate/mvcc";
import { isCorruptionError } from "@quorate/mvcc/internal";
import { AlarmType } from "@quorate/proto";
import { loadConfState } from "@quorate/state-machine";
import type { CorruptionHandler } from "./corruption-handler.js";
import { decodeCopyRequest, encodeCopyHeader, describeObstacle } from "./repair-protocol.js";

type Core = CoreView<"state" | "raft" | "peerRequests" | "storeInternals">;

const chunkBytes = 1_048_576;
const emptyPayload = new Uint8Array(0);

/**
 * Sends a verified copy of the database to a member that repairs itself by replacing its corrupt one. This needs
 * neither leadership nor a quorum, because the database holds only committed entries.
 */
export class CopySource {
  readonly #core: Core;
  readonly #corruptionHandler: CorruptionHandler;
  readonly #stopping = new AbortController();
  /** At most one transfer for each member. A failed one is kept until the failure has been reported to that member. */
  readonly #transfers = new Map<MemberId, { failure?: string }>();

  constructor(core: Core, corruptionHandler: CorruptionHandler) {
    this.#core = core;
    this.#corruptionHandler = corruptionHandler;
    core.peerRequests.register(PeerRequestKind.repairOffer, async (_, from) => {
      this.#assertCanProvideCopy(from);
      await core.storeInternals
        .checkSpaceForPeer()
        .catch((error) => Promise.reject(new Error(describeObstacle(error))));
      return emptyPayload;
    });
    core.peerRequests.register(PeerRequestKind.repairCopy, async (payload, from) =>
      this.#handleCopyRequest(from, decodeCopyRequest(payload)),
    );
  }

  stop(): void {
    this.#stopping.abort();
  }

  /** @throws Error with the reason why this member cannot provide a copy. */
  #assertCanProvideCopy(to: MemberId): void {
    const { member, membership, alarms, compatibility } = this.#core.state;
    if (this.#corruptionHandler.isCorrupt) throw new Error("its database is corrupt");
    if (compatibility.isMigrating) throw new Error("its migration from etcd is not finished");
    if (membership.get(to) === undefined) throw new Error("it does not know this member");
    const hasCorruptAlarm = alarms.list(AlarmType.CORRUPT).some(({ memberID }) => memberID === member);
    if (hasCorruptAlarm) throw new Error("the CORRUPT alarm names it");
  }

  #handleCopyRequest(to: MemberId, indexMin: number): Uint8Array {
    const existing = this.#transfers.get(to);
    if (existing?.failure !== undefined) {
      this.#transfers.delete(to);
      throw new Error(existing.failure);
    }
    if (existing !== undefined) return emptyPayload;
    this.#assertCanProvideCopy(to);
    const { index } = this.#core.state.mvcc.applied;
    if (index < indexMin) throw new Error(`it has applied entry ${index}, and entry ${indexMin} is needed`);
    const transfer: { failure?: string } = {};
    this.#transfers.set(to, transfer);
    this.#send(to).then(
      () => this.#transfers.delete(to),
      (error: Error) => {
        transfer.failure = describeObstacle(error);
        if (this.#stopping.signal.aborted) return;
        const fields = { "remote-peer-id": to.toString(16), error: transfer.failure };
        this.#core.ports.logger.warn("failed to send a copy of the database for a repair", fields);
        if (isCorruptionError(error)) this.#corruptionHandler.onCorruption(error);
      },
    );
    return emptyPayload;
  }

  async #send(to: MemberId): Promise<void> {
    const { storeInternals } = this.#core;
    const { signal } = this.#stopping;
    // The receiver may delete its own database to free space as soon as the transfer begins. So check first that there
    // is space for the fallback below, which copies the database file.
    await storeInternals.checkSpaceForPeer();
    const copy = await storeInternals.backupForPeer(signal, { isVerifiedFirst: true });
    let outcome = await this.#transfer(to, copy);
    // Sending the live database file (a copy with `verified`) fails if the store has to change that file meanwhile,
    // which under load can happen at every source. The receiver may try each source only once, so fall back to a
    // separate copy.
    if (outcome === "unreadable" && "verified" in copy)
      outcome = await this.#transfer(to, await storeInternals.backup(signal, { purpose: "peer" }));
    if (outcome !== "delivered") throw new Error("the transfer of its copy failed");
  }

  async #transfer(to: MemberId, copy: Backup): Promise<"delivered" | "unreadable" | "failed"> {
    const { raft, ports } = this.#core;
    const { network, random, logger } = ports;
    assert(network !== undefined, "a member that is asked has a network");
    const { applied, sizeBytes } = copy;
    const snapshot = { ...applied, confState: loadConfState(copy) ?? raft.confState, data: emptyPayload };
    const copyId = random.integer(0, 2 ** 47);
    const header = encodeCopyHeader({ copyId, message: { kind: "snapshot", term: raft.term, snapshot } });
    logger.info("sending a copy of the database for a repair", {
      "remote-peer-id": to.toString(16),
      "snapshot-index": applied.index,
      size: formatGoBytes(sizeBytes),
    });
    let failure: "unreadable" | "failed" = "failed";
    async function* chunks(fromByte: number): AsyncGenerator<Uint8Array> {
      try {
        yield* copy.chunks(chunkBytes, fromByte);
      } catch (error) {
        failure = "unreadable";
        throw error;
      }
    }
    const isDelivered = await new Promise((done) =>
      network.sendSnapshot(to, { header, sizeBytes, chunks, close: () => copy.close() }, done),
    );
    return isDelivered ? "delivered" : failure;
  }
}
