import type { Server } from "../server.js";
import { asRoot, compareEvents, type Step } from "../world.js";
import { audit, compareHashes } from "./audit.js";
import * as auth from "./auth.js";
import * as bulk from "./bulk.js";
import * as kv from "./kv.js";
import * as leases from "./leases.js";
import * as lifecycle from "./lifecycle.js";
import { compareCounters } from "./metrics.js";
import * as restores from "./restores.js";
import * as watches from "./watches.js";

/** What happens to Quorate between requests. None of it may change a response. */
const actions = {
  "kill -9": lifecycle.kill,
  "cold caches": lifecycle.restartWith({}),
  "small memory limit": lifecycle.restartWith({ ETCD_MEMORY_LIMIT: "192MiB", ETCD_FRONT_THREADS: "0" }),
  "API threads": lifecycle.restartWith({ ETCD_MEMORY_LIMIT: "0", ETCD_FRONT_THREADS: "1" }),
  defragmentation: lifecycle.defragment,
  scrub: lifecycle.scrub,
  "new member": lifecycle.replaceMember,
  "own snapshot restored by quorateutl": restores.restoreSnapshotOf("quorate"),
  "etcd's snapshot restored by quorateutl": restores.restoreSnapshotOf("etcd"),
  "own snapshot restored by etcdutl": restores.restoreWithEtcdutl,
  "backup restored": restores.restoreBackup,
  "revision bump": restores.bumpRevision(),
  "revision bump to 2^32": restores.bumpRevision(32),
  upgrade: lifecycle.upgrade,
} satisfies Record<string, Step>;

const requests = {
  put: kv.put,
  range: kv.range,
  "range stream": kv.rangeStream,
  paginate: kv.paginate,
  delete: kv.deleteRange,
  txn: kv.txn,
  "guarded update": kv.guardedUpdate,
  compact: kv.compact,
  hash: kv.hash,
  limits: kv.limits,
  thresholds: kv.thresholds,
  "version 128": kv.raiseVersion(128),
  "version 16384": kv.raiseVersion(16_384),
  grant: leases.grant,
  "grant all": leases.grantAll,
  revoke: leases.revoke,
  "inspect lease": leases.inspect,
  expire: leases.expire,
  watch: watches.create,
  "cancel watch": watches.cancel,
  "enable auth": auth.enable,
  "disable auth": auth.disable,
  "manage auth": auth.manage,
  "bulk load": bulk.load,
  "bulk use": bulk.use,
  "bulk deletion": bulk.remove("deletion"),
  "bulk transaction": bulk.remove("transaction"),
  "bulk revocation": bulk.remove("revocation"),
  metrics: compareCounters,
  audit,
} satisfies Record<string, Step>;

export type Action = keyof typeof actions;
export type StepKind = Action | keyof typeof requests;

export const isAction = (kind: StepKind): kind is Action => kind in actions;

/** Runs a step, and compares the watch events that it has caused. */
export async function runStep(kind: StepKind, context: Parameters<Step>[0]): Promise<void> {
  const { world, pair, data } = context;
  await (isAction(kind) ? actions[kind] : requests[kind])(context);
  await compareEvents(world);
  if (!isAction(kind)) return;
  const { members } = pair.quorate;
  // An audit warms the caches, so half of the time the following steps find them cold instead.
  if (kind === "new member") await audit(asRoot(context, members.at(-1) as Server));
  else if (data.chance(0.5)) await audit(asRoot(context, data.pick(members)));
  else await compareHashes(context);
  pair.reach.count("actions", `${kind} (${members.length === 1 ? "one member" : "three members"})`);
}
