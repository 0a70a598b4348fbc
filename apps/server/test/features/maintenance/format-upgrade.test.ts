import { type MemberId, silentLogger } from "@quorate/common";
import { FormatUpgrade } from "@quorate/features/maintenance";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { ClusterHarness } from "../../support/cluster-harness.js";

const formatsOf = (harness: ClusterHarness, members: readonly MemberId[]) =>
  members.map((id) => harness.member(id).state.mvcc.format);

describe("the data format", () => {
  it("is 2 in a new cluster, before any election", async () => {
    const upgrade = vi.spyOn(FormatUpgrade.prototype, "check").mockImplementation(() => {});
    onTestFinished(() => upgrade.mockRestore());
    const harness = await ClusterHarness.started();
    expect(formatsOf(harness, harness.founders)).toEqual([2, 2, 2]);
    await harness.dispose();
  });

  it("is not upgraded before a migration from etcd is finished", () => {
    const upgradeFormat = vi.fn(async () => {});
    const state = { mvcc: { format: 1, upgradeFormat }, compatibility: { isMigrating: true } };
    const dependencies = { state, files: { has: () => false } };
    const upgrade = new FormatUpgrade(dependencies as never, { store: {} }, { logger: silentLogger });
    upgrade.check();
    expect(upgradeFormat).not.toHaveBeenCalled();
    state.compatibility.isMigrating = false;
    upgrade.check();
    expect(upgradeFormat).toHaveBeenCalledOnce();
  });

  it("is upgraded by each member whose limit allows it, also while another is down", async () => {
    const options = { dataFormatMax: 1 };
    const harness = await ClusterHarness.started({ options });
    const [first, second, third] = harness.founders as [MemberId, MemberId, MemberId];
    await harness.must(first, "KV/Put", { key: "a", value: "pod".repeat(5000) });
    options.dataFormatMax = 2;
    for (const id of [third, first]) await harness.cluster.finished(harness.cluster.stop(id));
    await harness.start(first);
    await harness.cluster.advance(10_000);
    expect(formatsOf(harness, [first, second])).toEqual([2, 1]);
    expect(harness.member(first).state.mvcc.isConverted).toBe(true);
    expect(await harness.must(first, "KV/Range", { key: "a" })).toMatchObject({ kvs: [{ value: "pod".repeat(5000) }] });
    await harness.dispose();
  });
});
