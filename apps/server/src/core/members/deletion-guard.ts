import type { LeaseId } from "@quorate/common";
import type { KeyRange, KeyVolume } from "@quorate/mvcc";
import { LeaseRevokeRequest } from "@quorate/proto";
import { EntryField, fieldOf, type MemberState, viewEntry } from "@quorate/state-machine";
import type { Requests } from "../contract/requests.js";
import type { Capabilities } from "../peers/capabilities.js";
import type { OtherMembers } from "../peers/other-members.js";
import { deletionSizeOf, hasManyKeys } from "./deletion-size.js";

/** Disk space that the deletion of a key takes in SQLite's log: its length so many times, and a fixed part. */
const keyCopies = 3;
const diskBytesPerKey = 150;
/** No key takes less of the database than this, and no deletion more than so many times the database. */
const storedBytesPerKeyMin = 32;
const databaseCopiesMax = 6;
/** Release ee92b513 refuses to delete more than one key for so many bytes of its memory limit. */
const formerLimitBytesPerKey = 4800;
const nothing = new Uint8Array(0);
const allKeys: KeyRange = { kind: "span", start: nothing, end: undefined };

type Parts = Readonly<{ state: MemberState; requests: Requests; others: OtherMembers; capabilities: Capabilities }>;
type Ports = Readonly<{ freeDiskBytes?: (() => number | undefined) | undefined }>;

/**
 * Refuses, before it is proposed, a deletion that would stop members although this one can apply any
 * number of keys in its memory. That happens in two cases:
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

  /** @returns true for a request that may be proposed, "ask" for one that has to go to `ask`. Otherwise it has been failed. */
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
    // All keys are estimated without reading them; those of a lease are not.
    if (large.size === 0 || diskBytesOf(mvcc.keyVolume(allKeys)) <= freeBytes) return leases;
    return leases.filter((lease) => {
      const neededBytes = large.has(lease) ? diskBytesOf(mvcc.keyVolume(lease)) : 0;
      if (neededBytes > freeBytes) return false;
      freeBytes -= neededBytes;
      return true;
    });
  }

  /** Calls `propose` unless another member says that it runs an older release. One that is down cannot object. */
  ask(serial: number, propose: () => void): void {
    const { others, capabilities, requests } = this.#parts;
    if (others.ids.length === 0) return propose();
    let isWanted = true;
    const cancel = (): void => {
      isWanted = false;
    };
    // It waits for a second at most.
    requests.enter(serial, { cancel, giveUp: () => {} });
    void capabilities.anyLacksLargeDeletions().then((hasOlder) => {
      if (!isWanted) return;
      if (hasOlder) return requests.fail(serial, { code: "server/deletion-exceeds-memory" });
      requests.cancel(serial); // Proposals are not entered.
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
