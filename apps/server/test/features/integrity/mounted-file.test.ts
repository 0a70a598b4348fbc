import { expect, it, vi } from "vitest";
import { filledClusters, m1, m2 } from "./support.js";

// packages/mvcc/test/mount-point.test.ts has a real mount.
vi.mock("@quorate/mvcc/internal", async (original) => ({ ...(await original<object>()), isMountPoint: () => true }));

const startFilled = filledClusters();

it("a member whose database file is a mount point refuses a repair, and stays", async () => {
  const { harness } = await startFilled();
  const member = harness.member(m2);
  expect(await harness.ask(m1, "Insight/Repair", { memberId: m2 })).toMatchObject({
    error: { message: expect.stringContaining("its database file is a mount point") },
  });
  await harness.cluster.advance(5000);
  expect(harness.member(m2)).toBe(member);
});
