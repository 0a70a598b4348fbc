// The course of the suite for one data set. Each check builds on the state that the earlier ones leave.
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { CompactionRequest, HashKVRequest } from "@quorate/proto";
import { checkList, checkTimeToLive, grant, keepAliveDuring, leases, renew, revoke } from "./leases.ts";
import { load, scatteredKeys } from "./load.ts";
import { revisionOf } from "./outline.ts";
import { rangeChecks, readStream } from "./range-checks.ts";
import { encodeRequest, type Range } from "./requests.ts";
import { assertMatches, type Checks, type Role, roles, type Session, together } from "./session.ts";
import { txnChecks } from "./txn-checks.ts";
import { Watcher, type WatchOptions } from "./watcher.ts";

const all: Range = { kind: "range" };
const count: Range = { kind: "range", countOnly: true };

export function checksOf(session: Session): Checks {
  return {
    ...loadChecks(session),
    ...rangeChecks(session),
    ...txnChecks(session),
    ...restartChecks(session),
    ...deletionChecks(session),
    ...leaseEndChecks(session),
    ...crashChecks(session),
  };
}

/** Puts all keys, with new values. */
function fill(session: Session, leaseOf: (key: number) => number): Promise<void> {
  return load(session, scatteredKeys(session), (key) => ({ stamp: session.nextStamp(), lease: leaseOf(key) }));
}

/** Opens watches on the members in turn, runs `work`, and checks what the watches deliver. */
async function watch(session: Session, list: WatchOptions[], work?: () => Promise<unknown>): Promise<void> {
  const create = (options: WatchOptions) => Watcher.create(session.client(session.nextRole()), session.model, options);
  const watchers = await together(list.map(create));
  await work?.();
  await together(watchers.map((watcher) => watcher.verify()));
}

async function compareHashes(session: Session): Promise<void> {
  const message = HashKVRequest.encode({ revision: BigInt(session.model.revision) });
  const responses = await together(roles.map((role) => session.client(role).unary("Maintenance/HashKV", message)));
  const [first, ...others] = responses.map(({ header: _, ...fields }) => fields);
  assert.equal(first?.hash_revision, session.model.revision);
  assert.deepEqual(others, [first, first]);
}

async function compact(session: Session, role: Role, revision: number): Promise<void> {
  const message = CompactionRequest.encode({ revision: BigInt(revision), physical: true });
  const response = await session.client(role).unary("KV/Compact", message);
  assertMatches(response, { header: { revision: session.model.revision } }, `compaction at the ${role}`);
  await session.settle();
  await assert.rejects(session.send(session.nextRole(), { ...all, revision: revision - 1 }), /has been compacted/);
}

function loadChecks(session: Session): Checks {
  const { many, few } = leases;
  return {
    "puts all keys, most of them with a lease, under a watch": async () => {
      await grant(session, "leader", many);
      await grant(session, "follower", few);
      const leaseOf = (key: number): number => (key < 8 ? few.id : key % 4 === 1 ? 0 : many.id);
      await watch(session, [{}], () => fill(session, leaseOf));
    },
    "overwrites some keys, with prev_kv": async () => {
      for (const step of [11, 55]) {
        const options = () => ({ stamp: session.nextStamp(), lease: "keep", prevKv: true }) as const;
        await load(session, scatteredKeys(session, step), options);
      }
    },
    "lease keep-alive, list and TimeToLive": async () => {
      for (const role of roles) {
        await renew(session, role, many);
        await checkList(session, role, [many, few]);
        await checkTimeToLive(session, role, many, false);
        await checkTimeToLive(session, role, few, true);
      }
      await checkList(session, "follower", [many, few], "JSON");
    },
    "TimeToLive with most of the keys": async () => {
      await session.orRefused(checkTimeToLive(session, "leader", many, true));
      await session.orRefused(checkTimeToLive(session, "follower", many, true));
    },
  };
}

function restartChecks(session: Session): Checks {
  return {
    "Watch of the whole history": () => watch(session, [{ from: 1, prevKv: true }]),
    "restarts with all data after all members were killed": async () => {
      await session.cluster.stop("SIGKILL");
      await session.start();
      await session.send("other follower", all);
      await checkTimeToLive(session, "follower", leases.few, true);
      await compareHashes(session);
    },
  };
}

function deletionChecks(session: Session): Checks {
  const { model } = session;
  return {
    "DeleteRange of everything with prev_kv, under watches": () =>
      watch(
        session,
        [{ prevKv: true }, { prevKv: true, fragment: true }, { filter: "NODELETE", progressNotify: true }],
        () => session.send("follower", { kind: "delete", prevKv: true }),
      ),
    "Watch of the deletion from history": () =>
      watch(session, [
        { from: model.revision, prevKv: true },
        { from: model.revision - 3, prevKv: true, fragment: true, progressNotify: true },
        { from: 1, filter: "NOPUT" },
      ]),
    "Watch of the deletion through the gateway": () => watch(session, [{ from: model.revision, protocol: "JSON" }]),
    "Compact just before the deletion, and reads of the deleted keys": async () => {
      const revision = model.revision - 1;
      await compact(session, "follower", revision);
      await session.read(all);
      await readStream(session, { revision });
      const watcher = await Watcher.create(session.client("leader"), model, { from: revision - 1 });
      await watcher.verifyCompacted(revision);
    },
  };
}

function leaseEndChecks(session: Session): Checks {
  const { model } = session;
  const { many, few, revoked, expiring } = leases;
  return {
    "puts all keys again while their lease is kept alive, and lets it expire": async () => {
      await grant(session, "other follower", expiring);
      await grant(session, "leader", revoked);
      const leaseOf = (key: number): number => (key % 16 === 0 ? revoked.id : expiring.id);
      await keepAliveDuring(session, expiring, fill(session, leaseOf));
      await watch(session, [{ from: model.revision + 1, prevKv: true, fragment: true }], async () => {
        const before = model.revision;
        await session.until("the lease has expired", async () => revisionOf(await session.status("leader")) > before);
        model.revoke(expiring.id);
      });
      await session.read(all);
    },
    "revokes a lease with most of the keys": async () => {
      const keys = [...scatteredKeys(session)].filter((key) => key % 16 !== 0);
      await load(session, keys, (key) => ({
        stamp: session.nextStamp(),
        lease: key % 16 === 1 ? many.id : revoked.id,
      }));
      await watch(session, [{}], () => revoke(session, "follower", revoked));
      await session.read(all);
      await revoke(session, "leader", few, "JSON");
      await checkList(session, "leader", [many]);
    },
  };
}

function crashChecks(session: Session): Checks {
  const { model, shape } = session;
  let txnDeletionMs = 0;
  const refill = () => fill(session, (key) => (key % 2 === 0 ? leases.many.id : 0));
  return {
    "Txn that deletes everything with prev_kv, between ranges": async () => {
      await refill();
      const keys: Range = { ...all, keysOnly: true };
      const startMs = performance.now();
      await session.send("leader", { kind: "txn", success: [keys, { kind: "delete", prevKv: true }, all] });
      txnDeletionMs = performance.now() - startMs;
    },
    "DeleteRange of everything is atomic, also for a member that is killed meanwhile": async () => {
      await refill();
      const before = model.revision;
      const committed = Number((await session.status("follower")).raftIndex);
      const kill = async (): Promise<void> => {
        let status = await session.status("follower");
        await session.until("the deletion is committed", async () => {
          status = await session.status("follower");
          return Number(status.raftIndex) > committed;
        });
        // This aims at the middle of the deletion. The checks hold wherever the signal arrives.
        await sleep(txnDeletionMs / 20);
        status = await session.status("follower");
        await session.member("follower").stop("SIGKILL");
        console.log(`  killed ${revisionOf(status) > before ? "after" : "before"} the deletion was visible there`);
      };
      const observe = () =>
        session.until("the deletion is visible", async () => {
          const { method, message } = encodeRequest(shape, { ...count, serializable: true });
          const response = await session.client("other follower").unary(method, message);
          assert.equal(response.count ?? 0, revisionOf(response) === before ? shape.keyCount : 0);
          return revisionOf(response) > before;
        });
      await together([session.send("leader", { kind: "delete" }), kill(), observe()]);
      await session.cluster.start([session.member("follower")]);
      await session.read(all);
      await session.send("follower", { ...all, revision: before });
    },
    "restarts after the deletion, with equal hashes": async () => {
      await session.cluster.stop("SIGKILL");
      await session.start();
      await compareHashes(session);
      await checkTimeToLive(session, "follower", leases.many, true);
    },
    "Compact of the whole history": async () => {
      await compact(session, "leader", model.revision);
      await session.send("follower", { kind: "put", key: 0, stamp: session.nextStamp(), lease: 0 });
      await session.settle();
      await compareHashes(session);
      await session.read(all);
    },
  };
}
