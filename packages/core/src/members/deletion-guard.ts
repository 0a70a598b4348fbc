import type { LeaseId } from "@quorate/common";
import type { KeyRange, KeyVolume } from "@quorate/mvcc";
import { LeaseRevokeRequest } from "@quorate/proto";
import { EntryField, fieldOf, type MemberState, viewEntry } from "@quorate/state-machine";
import type { PendingRequests } from "../contract/pending-requests.js";
import { deletionSizeOf, hasManyKeys } from "./deletion-size.js";

/** Deleting a key takes `keyCopies` times its length plus `diskBytesPerKey` in SQLite's log. */
const keyCopies = 3;
const diskBytesPerKey = 150;
/** A deletion takes at most this many times the database's size. */
const databaseCopiesMax = 6;
const emptyKey = new Uint8Array(0);
const allKeys: KeyRange = { kind: "span", start: emptyKey, end: undefined };

type Dependencies = Readonly<{ state: MemberState; requests: PendingRequests }>;
type Ports = Readonly<{ freeDiskBytes?: (() => number | undefined) | undefined }>;

/**
 * Rejects a deletion that does not fit into the free disk space, before it is proposed. Such a deletion would stop
 * members, because the compaction that would free some space has to wait for it.
 */
export class DeletionGuard {
  readonly #dependencies: Dependencies;
  readonly #ports: Ports;

  constructor(dependencies: Dependencies, ports: Ports) {
    this.#dependencies = dependencies;
    this.#ports = ports;
  }

  /** @returns whether the request may be proposed. Otherwise it has been rejected. */
  admits(serial: number, entry: Uint8Array): boolean {
    const field = fieldOf(entry);
    if (field === EntryField.leaseRevoke) {
      const { start, end } = viewEntry(entry);
      const lease = LeaseRevokeRequest.decode(entry, start, end).ID as LeaseId;
      return this.leasesThatFit([lease]).length > 0 || this.#reject(serial);
    }
    if (field !== EntryField.txn && field !== EntryField.deleteRange) return true;
    const freeBytes = this.#freeBytes;
    if (this.#storedBytes < freeBytes / databaseCopiesMax) return true;
    return diskBytesOf(deletionSizeOf(this.#dependencies.state.mvcc, entry)) <= freeBytes || this.#reject(serial);
  }

  /** The leases whose keys can be deleted together in the free disk space. */
  leasesThatFit(leases: readonly LeaseId[]): readonly LeaseId[] {
    const { mvcc } = this.#dependencies.state;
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

  /** The size of the database, and of the changes that are not flushed to it yet. */
  get #storedBytes(): number {
    const { mvcc } = this.#dependencies.state;
    return mvcc.size().inUseBytes + mvcc.writeBufferBytes();
  }

  get #freeBytes(): number {
    return this.#ports.freeDiskBytes?.() ?? Number.POSITIVE_INFINITY;
  }

  #reject(serial: number): false {
    this.#dependencies.requests.fail(serial, { code: "server/deletion-exceeds-disk" });
    return false;
  }
}

function diskBytesOf({ keys, bytes }: KeyVolume): number {
  return bytes * keyCopies + keys * diskBytesPerKey;
}
