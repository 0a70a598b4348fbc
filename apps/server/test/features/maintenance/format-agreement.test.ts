import type { MemberId } from "@quorate/common";
import { describe, expect, it } from "vitest";
import { ClusterHarness } from "../../support/cluster-harness.js";

const formatsOf = (harness: ClusterHarness, members: readonly MemberId[]) =>
  members.map((id) => harness.member(id).state.mvcc.format);

describe("the data format of a cluster", () => {
  it("becomes 2 only when every member has accepted it", async () => {
    const options = { dataFormatMax: 1 };
    const harness = await ClusterHarness.started({ options });
    const [first, second, third] = harness.founders as [MemberId, MemberId, MemberId];
    await harness.must(first, "KV/Put", { key: "a", value: "pod".repeat(5000) });
    options.dataFormatMax = 2;
    for (const id of [first, second]) {
      await harness.cluster.finished(harness.cluster.stop(id));
      await harness.start(id);
    }
    await harness.cluster.advance(10_000);
    expect(formatsOf(harness, [first, second, third])).toEqual([1, 1, 1]);

    await harness.cluster.finished(harness.cluster.stop(third));
    await harness.cluster.advance(10_000);
    expect(formatsOf(harness, [first, second])).toEqual([1, 1]);

    await harness.start(third);
    await harness.cluster.until(() => harness.founders.every((id) => harness.member(id).state.mvcc.isConverted));
    expect(await harness.must(third, "KV/Range", { key: "a" })).toMatchObject({ kvs: [{ value: "pod".repeat(5000) }] });
    await harness.dispose();
  });
});
