import type { LeaseId } from "@quorate/common";
import type { KeyRange, KeyVolume } from "@quorate/mvcc";
import { LeaseRevokeRequest } from "@quorate/proto";
import { EntryField, fieldOf, type MemberState, viewEntry } from "@quorate/state-machine";
import type { Requests } from "../contract/requests.js";
import type { Capabilities } from "../peers/capabilities.js";
import type { OtherMembers } from "../peers/other-members.js";
import { deletionSizeOf, hasManyKeys } from "./deletion-size.js";

/** Deleting a key takes `keyCopies` times its length plus `diskBytesPerKey` in SQLite's log. */
const keyCopies = 3;
const diskBytesPerKey = 150;
/**
 * Bounds for a quick check: a key takes at least this much of the database, and a deletion at most this many times the
 * database's size.
 */
const storedBytesPerKeyMin = 32;
const databaseCopiesMax = 6;
/** Release ee92b513 refuses to delete more than one key for so many bytes of its memory limit. */
const formerLimitBytesPerKey = 4800;
const nothing = new Uint8Array(0);
const allKeys: KeyRange = { kind: "span", start: nothing, end: undefined };

type Parts = Readonly<{ state: MemberState; requests: Requests; others: OtherMembers; capabilities: Capabilities }>;
type Ports = Readonly<{ freeDiskBytes?: (() => number | undefined) | undefined }>;

/**
 * Rejects a deletion that would stop members, before it is proposed. This member can delete any number of keys within
 * its memory, but two cases remain:
 *
 * - It does not fit into the free disk space. The compaction that would free some has to wait for it.
 * - A member runs release ee92b513 or older, which holds all its keys in memory.
 */
export class DeletionGuard {
  readonly #parts: Parts;
  readonly #ports: Ports;
  readonly #formerKeysMax: number;

  constructor(parts: Parts, options: { memory?: { limitBytes?: number } | undefined }, ports: Ports) {
    this.#parts = parts;
    this.#ports = ports;
    this.#formerKeysMax = (options.memory?.limitBytes ?? Number.POSITIVE_INFINITY) / formerLimitBytesPerKey;
  }

  /**
   * @returns true if the request may be proposed, "ask" if it must go through `ask`, and false if it has been rejected.
   */
  admits(serial: number, entry: Uint8Array): boolean | "ask" {
    const field = fieldOf(entry);
    if (field === EntryField.leaseRevoke) {
      const { start, end } = viewEntry(entry);
      const lease = LeaseRevokeRequest.decode(entry, start, end).ID as LeaseId;
      return this.leasesThatFit([lease]).length > 0 || this.#refuse(serial);
    }
    if (field !== EntryField.txn && field !== EntryField.deleteRange) return true;
    const freeBytes = this.#freeBytes;
    const isSmall =
      this.#storedBytes < Math.min(freeBytes / databaseCopiesMax, this.#formerKeysMax * storedBytesPerKeyMin);
    if (isSmall) return true;
    const size = deletionSizeOf(this.#parts.state.mvcc, entry);
    if (diskBytesOf(size) > freeBytes) return this.#refuse(serial);
    return size.keys <= this.#formerKeysMax || "ask";
  }

  /** The leases whose keys can be deleted together in the free disk space. */
  leasesThatFit(leases: readonly LeaseId[]): readonly LeaseId[] {
    const { mvcc } = this.#parts.state;
    let freeBytes = this.#freeBytes;
    if (this.#storedBytes < freeBytes / databaseCopiesMax) return leases;
    const large = new Set(leases.filter((lease) => hasManyKeys(mvcc, lease)));
    // The size of all keys can be estimated without reading them, unlike that of one lease's keys.
    if (large.size === 0 || diskBytesOf(mvcc.keyVolume(allKeys)) <= freeBytes) return leases;
    return leases.filter((lease) => {
      const neededBytes = large.has(lease) ? diskBytesOf(mvcc.keyVolume(lease)) : 0;
      if (neededBytes > freeBytes) return false;
      freeBytes -= neededBytes;
      return true;
    });
  }

  /** Calls `propose` unless another member runs an older release. A member that is down is ignored. */
  ask(serial: number, propose: () => void): void {
    const { others, capabilities, requests } = this.#parts;
    if (others.ids.length === 0) return propose();
    let isWanted = true;
    const cancel = (): void => {
      isWanted = false;
    };
    // The probe takes a second at most, so the request timeout is ignored.
    requests.enter(serial, { cancel, giveUp: () => {} });
    void capabilities.anyLacksLargeDeletions().then((hasOlder) => {
      if (!isWanted) return;
      if (hasOlder) return requests.fail(serial, { code: "server/deletion-exceeds-memory" });
      requests.cancel(serial); // `Requests` does not track proposals.
      propose();
    });
  }

  get #storedBytes(): number {
    const { mvcc } = this.#parts.state;
    return mvcc.size().inUseBytes + mvcc.headBytes();
  }

  get #freeBytes(): number {
    return this.#ports.freeDiskBytes?.() ?? Number.POSITIVE_INFINITY;
  }

  #refuse(serial: number): false {
    this.#parts.requests.fail(serial, { code: "server/deletion-exceeds-disk" });
    return false;
  }
}

function diskBytesOf({ keys, bytes }: KeyVolume): number {
  return bytes * keyCopies + keys * diskBytesPerKey;
}
