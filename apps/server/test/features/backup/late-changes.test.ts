import { mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { planRestore, readCatalog, restorePoint } from "@quorate/backup";
import type { MemberId } from "@quorate/common";
import { openScratchDatabase } from "@quorate/state-machine/replay";
import { expect, it } from "vitest";
import { backedUpCluster } from "./backed-up-cluster.js";

it("refuses a time near changes that a member has seen late, also after entries without a change", async () => {
  const { harness, target, pass, put, stop } = await backedUpCluster();
  const handOver = async (targetID: bigint) => {
    await harness.must(await harness.led(), "Maintenance/MoveLeader", { targetID });
    await pass(2000);
  };
  const [late, other] = harness.founders.filter((id) => id !== harness.leader);
  await put().then(() => pass(3000));
  await handOver(other as MemberId);
  await stop(late as MemberId);
  target.fault = () => "full";
  await put(1, "second").then(() => pass(7000));
  const value = harness.cluster.clock.wallMs();
  await pass(1000).then(() => put(1, "third"));
  await harness.start(late as MemberId);
  await pass(2000).then(() => handOver(late as MemberId));
  target.fault = () => undefined;
  await put(1, "fourth").then(() => pass(4000));
  const archive = { store: target, key: undefined };
  const plan = await planRestore(archive, await readCatalog(archive), { kind: "timeMs", value });
  using scratch = mkdtempDisposableSync(join(tmpdir(), "quorate-late-"));
  const restoring = restorePoint(archive, { plan, directory: scratch.path }, { openReplica: openScratchDatabase });
  await expect(restoring).rejects.toThrow("are not known");
});
