import { rootName } from "@quorate/auth/internal";
import type { LeaseId } from "@quorate/common";
import type { LeaseCheckpoint } from "@quorate/lease";
import { LeaseCheckpointRequest, LeaseRevokeRequest } from "@quorate/proto";
import { encodeEntry, EntryField, addIdentity, neverOutdatedAuthRevision } from "@quorate/state-machine";
import type { RequestIds } from "../wire/request-ids.js";

/**
 * Entries carry the root identity even while authentication is off, because it may be enabled before they are applied.
 */
const root = { user: rootName, revision: neverOutdatedAuthRevision };

/**
 * Encodes a leader's expirations, and the checkpoints of remaining TTLs that it resets, as entries that etcd can apply,
 * with one revocation for each lease. They are used while the cluster migrates from etcd.
 */
export function etcdLeaseEntries(
  { expired, cleared }: Readonly<{ expired: readonly LeaseId[]; cleared: readonly LeaseCheckpoint[] }>,
  ids: Pick<RequestIds, "nextId">,
): Uint8Array[] {
  const entries = expired.map((ID) =>
    addIdentity(encodeEntry(EntryField.leaseRevoke, LeaseRevokeRequest.encode({ ID }), ids.nextId()), root),
  );
  if (cleared.length === 0) return entries;
  const checkpoints = cleared.map(({ id }) => ({ ID: id, remainingTTL: 0n }));
  const request = LeaseCheckpointRequest.encode({ checkpoints });
  return [...entries, encodeEntry(EntryField.leaseCheckpoint, request, ids.nextId())];
}
