// What a member states about its data during the first moments of its cluster.
import type { MemberId, PeerReceiver } from "@quorate/common";
import { encodeStatement } from "@quorate/core/origin";
import { expect, it, onTestFinished } from "vitest";
import { ClusterHarness } from "../../support/cluster-harness.js";

it("refuses a restored peer that calls before the initial members are in the log", async () => {
  const restored = encodeStatement({ kind: "restored", snapshot: { digest: "d", revision: 3 }, isFresh: true });
  const rejections: (string | undefined)[] = [];
  const harness = new ClusterHarness({
    ports: ({ network }) => ({
      network: {
        ...network,
        receive(receiver: PeerReceiver) {
          rejections.push(receiver.origins?.refusal(2n as MemberId, restored));
          network.receive(receiver);
        },
      },
    }),
  });
  onTestFinished(() => harness.dispose());
  const first = harness.founders[0] as MemberId;
  await harness.cluster.finished(harness.cluster.start(first));
  expect(rejections).toEqual([expect.stringMatching(/was bootstrapped empty.* was restored from a snapshot/)]);
  expect(harness.member(first).core.history().claim.kind).toBe("log");
});

// Without one, its members look like those of an older cluster, and keep out a member that has not started yet.
it.each([1, 2, 3])("records a generation although the log keeps only one entry (seed %d)", async (seed) => {
  const harness = await ClusterHarness.started({ seed, options: { snapshotCount: 2, catchUpEntries: 1 } });
  onTestFinished(() => harness.dispose());
  const leader = await harness.led();
  expect(harness.member(leader).core.history().claim.generation).toMatch(/^[0-9a-f]{12}$/);
  // One that was sent a snapshot learns it in a handshake, which this network does not have.
  const generations = harness.founders.flatMap((id) => harness.member(id).core.history().claim.generation ?? []);
  expect(new Set(generations).size).toBe(1);
  expect(generations.length).toBeGreaterThanOrEqual(2);
});

it("records a generation although its members were stopped before their first election", async () => {
  const harness = new ClusterHarness({});
  onTestFinished(() => harness.dispose());
  const { cluster, founders: initialMembers } = harness;
  for (const id of initialMembers) {
    await cluster.finished(cluster.start(id));
    await cluster.until(() => harness.member(id).state.membership.list().length === initialMembers.length);
    await cluster.finished(cluster.stop(id));
  }
  await cluster.finished(Promise.all(initialMembers.map((id) => cluster.start(id))));
  await cluster.finished(Promise.all(initialMembers.map((id) => harness.member(id).ready)));
  const generations = initialMembers.map((id) => harness.member(id).core.history().claim.generation);
  expect([...new Set(generations)]).toEqual([expect.stringMatching(/^[0-9a-f]{12}$/)]);
});
