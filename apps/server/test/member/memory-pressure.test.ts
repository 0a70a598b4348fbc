import type { MemoryPressure } from "@quorate/core/contract";
import { expect, it } from "vitest";
import { harnesses } from "../support/harnesses.js";

const mustStart = harnesses();

it("refuses what needs memory under critical pressure, serves the rest, and recovers", async () => {
  let pressure: MemoryPressure = "none";
  const harness = await mustStart({ memoryGauge: { pressure: () => pressure, unsentBytes: () => 0, allocated() {} } });
  await harness.must("KV/Put", { key: "a", value: "1" });

  pressure = "critical";
  await harness.advance(200);
  const rejection = { error: { code: 2, message: "etcdserver: too many requests" } };
  const put = { key: "b", value: "2" };
  expect(await harness.ask("KV/Put", put)).toEqual(rejection);
  expect(await harness.ask("KV/Txn", { success: [{ request: { kind: "requestPut", value: put } }] })).toEqual(
    rejection,
  );
  expect(await harness.ask("Lease/LeaseGrant", { TTL: 60n })).toEqual(rejection);
  expect(await harness.must("KV/Range", { key: "a" })).toMatchObject({ count: 1n });
  expect(await harness.must("KV/DeleteRange", { key: "a" })).toMatchObject({ deleted: 1n });
  await harness.must("KV/Compact", { revision: 3n });

  pressure = "none";
  await harness.advance(200);
  expect(await harness.must("KV/Put", put)).toMatchObject({ header: { revision: 4n } });
});
