// The entry point of `quorateutl`: the state machine alone, without Raft, network or threads.
import { createHash } from "node:crypto";
import { AuthStore, SimpleTokens } from "@quorate/auth";
import type { Replica } from "@quorate/backup";
import type { OpenReplica } from "@quorate/backup/internal";
import { awaitSteps, type ClusterId, type MemberId, RealClock, type Revision } from "@quorate/common";
import { sideTablesWhere } from "@quorate/datadir/internal";
import { Lessor } from "@quorate/lease";
import type { Mvcc } from "@quorate/mvcc";
import { openMemberStore } from "@quorate/mvcc/internal";
import { InternalRaftRequest, ProtoError } from "@quorate/proto";
import { applyRequest } from "./apply/apply-request.js";
import { type KvOutcome, loadState } from "./state/replicated-state.js";
import { EntryField, identityOfEntry, viewEntry } from "./wire/entry-codec.js";
import { normalizeMessage } from "./wire/normalize-message.js";

export { decodeLeniently } from "./wire/normalize-message.js";

const mebibyte = 1 << 20;
/** The buckets other than keys that a restore keeps. */
const restoredTables = sideTablesWhere(({ digest }) => digest !== "none");

/**
 * An entry from an etcd member may hold bytes that only etcd's decoder accepts, and is then encoded anew. The retry is
 * safe, because a request is decoded before it changes anything.
 */
function retryWithNormalizedEntry<T>(data: Uint8Array, apply: (data: Uint8Array) => T): T {
  try {
    return apply(data);
  } catch (error) {
    const normalized = error instanceof ProtoError ? normalizeMessage(InternalRaftRequest.name, data) : undefined;
    if (normalized === undefined) throw error;
    return apply(normalized);
  }
}

/** The user who proposed a log entry, or "" without authentication, and whether it is a batch of expired leases. */
export function authorOfEntry(data: Uint8Array): Readonly<{ user: string; isLeaseExpiry: boolean }> {
  const view = viewEntry(data);
  const user = view.authRevision === 0 ? "" : identityOfEntry(data, view).user;
  return { user, isLeaseExpiry: view.field === EntryField.leaseWork };
}

/** Opens a replica: a copy of a member's database, to which a restore applies log entries as the member did. */
export const openScratchDatabase = (
  path: string,
  { minLeaseTtlSeconds, freeBytes = Number.POSITIVE_INFINITY }: Parameters<OpenReplica>[1],
): Replica & Readonly<{ store: Mvcc }> => {
  const clock = new RealClock();
  const mvcc = openMemberStore(
    {
      path,
      lock: false,
      checks: false,
      storeThread: false,
      // A replay looks up the keys that it writes, and reads little else.
      cacheBytes: 8 * mebibyte,
      caches: { recentBytes: 4 * mebibyte },
      // Limits the write buffer, which holds the changes that are not yet in SQLite.
      headBytesMax: 8 * mebibyte,
      flushBytes: 4 * mebibyte,
      checkpointBytes: 32 * mebibyte,
      // One rewrite of the file for many compactions costs a fraction of what they cost one by one. The rows that
      // wait for it must not fill a small volume.
      compactionBacklogBytes: Math.min(128 * mebibyte, Math.floor(freeBytes / 16)),
      compactionBatchLimit: 10_000,
      compactionSleepMs: 0,
    },
    // A failure of the store also rejects whatever waits for it.
    { clock, fatal: () => {} },
  );
  const state = loadState({
    cluster: 0n as ClusterId,
    member: 0n as MemberId,
    mvcc,
    lessor: new Lessor({ minTtlSeconds: minLeaseTtlSeconds }),
    auth: new AuthStore({ tokens: new SimpleTokens({}, { clock }) }),
  });
  /** The rest of an entry that takes more than one step. */
  let unfinished: Promise<void> | undefined;
  return {
    store: mvcc,
    get revision() {
      return mvcc.revision;
    },
    get index() {
      return mvcc.applied.index;
    },
    /** Whether `settle` must be awaited: an entry is unfinished, or the store's write buffer is full. */
    get isFull() {
      return unfinished !== undefined || mvcc.isHeadFull();
    },
    // `departures` says where the cluster deviated from the usual rules for this entry, to match older etcd members.
    apply({ index, term, kind, data }, revisionMax, departures) {
      // A restored cluster has new members, so changes of the membership do not matter.
      if (kind !== "normal" || data.length === 0 || departures?.includes("refused")) {
        return mvcc.markApplied({ index, term });
      }
      const waived = departures && {
        alarms: departures.includes("alarms"),
        permissions: departures.includes("permissions"),
        grantRange: departures.includes("grantRange"),
      };
      const start = (bytes: Uint8Array) => {
        const view = viewEntry(bytes);
        const identity = view.authRevision === 0 ? undefined : identityOfEntry(bytes, view);
        const context = { index, term, nowMs: 0, isAwaited: false, identity, isReplay: true, revisionMax, waived };
        return applyRequest(state, bytes, view, context);
      };
      const finish = ({ kind }: KvOutcome): void => {
        if (kind === "refused") mvcc.markApplied({ index, term });
      };
      const outcome = retryWithNormalizedEntry(data, start);
      if ("kind" in outcome) return finish(outcome);
      const first = outcome.next();
      if (first.done === true) return finish(first.value);
      const resumed = first.value === undefined ? Promise.resolve() : new Promise<void>(first.value);
      unfinished = resumed.then(() => awaitSteps(outcome)).then(finish);
    },
    /** Waits until all applied entries and their compactions are on disk. Rejects if the disk is full. */
    async settle() {
      // The store would wait for free space forever, so a full disk is detected by polling.
      let timer = clock.after(0, () => {});
      const diskFull = new Promise<never>((_, reject) => {
        const pollDiskFull = (): void => {
          if (mvcc.isDiskFull()) reject(new Error(`${path}: no space left on device`));
          else timer = clock.after(200, pollDiskFull);
        };
        pollDiskFull();
      });
      const written = Promise.resolve(unfinished)
        .then(() => mvcc.flush())
        .then(() => mvcc.whenCompacted());
      unfinished = undefined;
      await Promise.race([diskFull, written]).finally(() => timer.cancel());
    },
    async hashKv(revision) {
      if (revision < (mvcc.compactedRevision ?? 0)) return undefined;
      // Passing the current revision explicitly would, if it is the compacted one, return the hash from before the
      // compaction.
      const { hash, compactRevision } = await mvcc.hashKv(
        revision === mvcc.revision ? undefined : (revision as Revision),
      );
      return { revision, compactRevision, hash };
    },
    tablesDigest() {
      const digest = createHash("sha256");
      for (const name of restoredTables) {
        const table = [...mvcc.bucket(name)].sort(([a], [b]) => (a < b ? -1 : 1));
        for (const [key, value] of table) digest.update(`${name}/${key}/${value.length}/`).update(value);
      }
      return digest.digest("hex");
    },
    close: () => mvcc.close(),
  };
};
