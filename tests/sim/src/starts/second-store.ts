import { PutRequest } from "@quorate/proto";
import { LeaseBook } from "../lease-book.js";
import { SimFailure } from "../sim-failure.js";
import { Truth } from "../truth.js";
import type { Episodes } from "./episodes.js";
import type { Host } from "./hosts.js";
import { restoresFor } from "./restored-volume.js";

/** What happens to the store before the others reach it. An operator intends the last two. */
export const secondStores = ["at-once", "written", "restarted", "forced", "restored"] as const;

/** The first host of a grown cluster loses its volume, and starts with its first settings. In the end it rejoins. */
export async function runSecondStore(episodes: Episodes, kind: (typeof secondStores)[number]): Promise<void> {
  const { hosts } = episodes;
  const { cluster } = hosts.world;
  const host = hosts.all[0] as Host;
  const { options } = host;
  const request = PutRequest.encode({ key: Buffer.from("second"), value: Buffer.from(kind) });
  const write = () => episodes.must(host, "/etcdserverpb.KV/Put", request);
  const startAndWait = (): Promise<void> => {
    hosts.start(host);
    return hosts.advance(3000);
  };
  const expectStopped = (): void => {
    if (cluster.find(host.machine) === undefined) return;
    throw new SimFailure("one store per cluster", `${host.machine} serves a second store (${kind})`);
  };

  await episodes.stop(host);
  await episodes.clientRounds(2);
  cluster.wipe(host.machine);
  if (kind === "restored") (await restoresFor(1))[0]?.(cluster.machine(host.machine));
  Object.assign(host, { hasJoinFlag: false, mayRefuse: true, ownTruth: new Truth(new LeaseBook(0)) });
  const isCutOff = kind !== "at-once" && kind !== "restored";
  if (isCutOff) cluster.network.partition([[host.id]]);
  await startAndWait();
  if (isCutOff) await write();
  if (kind === "forced") {
    host.options = { ...options, forcesNewCluster: true };
    await episodes.restart(host, () => {});
    host.options = options;
  }
  if (kind === "forced" || kind === "restarted") await episodes.restart(host, () => {});
  cluster.network.heal();
  await hosts.advance(1000);

  if (kind === "forced" || kind === "restored") {
    await write();
    await episodes.stop(host);
    cluster.wipe(host.machine);
  } else {
    expectStopped();
    cluster.network.partition([[host.id]]);
    await startAndWait();
    expectStopped();
    cluster.network.heal();
  }
  Object.assign(host, { hasJoinFlag: true, mayRefuse: false, ownTruth: undefined });
  hosts.start(host);
  await episodes.untilHealthy(host);
  await episodes.checkCluster();
}
