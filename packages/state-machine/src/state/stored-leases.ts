import type { LeaseId, LogIndex } from "@quorate/common";
import type { SideTable } from "@quorate/datadir/internal";
import type { LeaseRecord } from "@quorate/lease";
import type { Write, WriteTransaction } from "@quorate/mvcc";
import { StoredLease } from "@quorate/proto/internal";

const bucket: SideTable = "lease";

/** The leases a store holds. */
export function loadLeases(store: { bucket(name: string): ReadonlyMap<string, Uint8Array> }): readonly LeaseRecord[] {
  return [...store.bucket(bucket).values()].map((value) => {
    const lease = StoredLease.decode(value);
    const remainingTtlSeconds = lease.RemainingTTL === 0n ? undefined : Number(lease.RemainingTTL);
    const grantedAt = Number(lease.grantedAt) as LogIndex;
    return { id: lease.ID as LeaseId, ttlSeconds: Number(lease.TTL), remainingTtlSeconds, grantedAt };
  });
}

/** The write that stores a lease as of the entry that is being applied. */
export function saveLeaseWrite(lease: LeaseRecord): Write & { kind: "bucket" } {
  const stored = {
    ID: lease.id,
    TTL: BigInt(lease.ttlSeconds),
    RemainingTTL: BigInt(lease.remainingTtlSeconds ?? 0),
    grantedAt: BigInt(lease.grantedAt),
  };
  return { kind: "bucket", bucket, key: leaseKey(lease.id), value: StoredLease.encode(stored) };
}

/** The write that removes a lease which has ended. */
export function removeLeaseWrite(id: LeaseId): Write {
  return { kind: "bucket", bucket, key: leaseKey(id), value: undefined };
}

/** Stores a lease in a transaction. */
export function saveLease(txn: Pick<WriteTransaction, "setBucket">, lease: LeaseRecord): void {
  const { key, value } = saveLeaseWrite(lease);
  txn.setBucket(bucket, key, value);
}

/** 8 bytes big endian, two's complement, as latin1 text: etcd's key of a lease. */
function leaseKey(id: LeaseId): string {
  const key = Buffer.alloc(8);
  key.writeBigInt64BE(id);
  return key.toString("latin1");
}
