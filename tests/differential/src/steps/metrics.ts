import { WatchCreateRequest } from "@quorate/proto";
import { eventually } from "@quorate/tests-harness";
import { expectSame } from "../difference.js";
import type { Server } from "../server.js";
import { asRoot, closeStreams, compactedRevision, compareEvents, type Step } from "../world.js";
import * as kv from "./kv.js";
import * as leases from "./leases.js";
import { drawDelete, drawPut, drawRange, drawTxn, everything } from "./requests.js";
import { openStream } from "./watches.js";

/** The series of etcd's dashboards and alerts that depend only on the requests. */
const compared = new RegExp(
  `^(${[
    "etcd_mvcc_(?:range|put|delete|txn)_total",
    "etcd_debugging_mvcc_(?:events_total|current_revision|total_put_size_in_bytes)",
    "etcd_debugging_lease_(?:granted|revoked)_total",
    "etcd_server_(?:proposals_failed|leader_changes_seen)_total",
    'grpc_server_(?:started|handled)_total\\{.*grpc_service="etcdserverpb.KV".*\\}',
  ].join("|")}) (\\S+)$`,
  "gm",
);

async function scrape({ process }: Server): Promise<Map<string, number>> {
  const page = await (await fetch(`${process.clientUrl}/metrics`)).text();
  return new Map([...page.matchAll(compared)].map(([, name = "", value]) => [name, Number(value)]));
}

/** Each request must raise the counters of a single member as it raises etcd's. */
export const compareCounters: Step = async (given) => {
  const context = asRoot(given);
  const { world, pair, data, caller } = context;
  await leases.grantAll(context);
  await closeStreams(world);
  const watch = WatchCreateRequest.create({ ...everything, prevKv: true });
  await (await openStream(context)).create(watch, compactedRevision(world));

  const scrapeBoth = () => Promise.all([pair.etcd, caller.member].map(scrape));
  /** Draw the request beforehand, because drawing may read from etcd. */
  const check = async (send: () => Promise<{ readonly error?: unknown } | undefined>): Promise<void> => {
    const before = await scrapeBoth();
    // A documented difference: etcd also counts the reads of a request that it then refuses.
    const isRefused = (await send())?.error !== undefined;
    await compareEvents(world);
    const compare = async (): Promise<void> => {
      const after = await scrapeBoth();
      for (const name of new Set(after.flatMap((side) => [...side.keys()]))) {
        const [etcd, quorate] = after.map((side, at) => (side.get(name) ?? 0) - (before[at]?.get(name) ?? 0));
        if (!isRefused || !/mvcc_(range|txn)/.test(name)) expectSame(`the growth of ${name}`, etcd, quorate);
      }
    };
    await eventually(compare, { withinMs: 10_000 }); // Some are counted after the response.
  };
  for (let round = 0; round < 20; round++) {
    await check(() => pair.call("Put", drawPut(context), caller));
    await check(() => pair.call("Range", drawRange(context), caller));
    const txn = await drawTxn(context);
    await check(() => pair.call("Txn", txn, caller));
    if (round % 2 === 0) await check(() => pair.call("DeleteRange", drawDelete(context), caller));
  }
  const lease = data.pick(world.leases);
  for (const key of world.hotKeys) await pair.call("Put", { key, lease }, caller);
  await compareEvents(world);
  await check(() => pair.call("LeaseRevoke", { ID: lease }, caller));
  await check(async () => void (await kv.compact(context, pair.revision)));
};
