import type { MemberId } from "@quorate/common";
import { expect, it } from "vitest";
import { clusters } from "../support/clusters.js";
import { memoryWith } from "../support/drawn-limits.js";

const mustStart = clusters();

it("passes the leader's refusal of a lease's keys on to a follower's client", async () => {
  const harness = await mustStart({ options: { memory: memoryWith({ leaseKeysBytes: 1000 }) } });
  await harness.must(1n as MemberId, "Lease/LeaseGrant", { ID: 1n, TTL: 600n });
  await harness.must(1n as MemberId, "KV/Put", { key: "k".repeat(2000), lease: 1n });
  for (const member of harness.founders) {
    expect(await harness.ask(member, "Lease/LeaseTimeToLive", { ID: 1n, keys: true })).toMatchObject({
      error: { code: 8, message: expect.stringMatching(/ask without keys/) },
    });
  }
});
