import { describe, expect, it } from "vitest";
import { harnesses } from "../support/harnesses.js";
import { decodeResponse, encodeRequest, pathOf } from "../support/method-codec.js";
import type { PlainMessage } from "../support/plain.js";

const mustStart = harnesses();
const everything = { key: "\0", rangeEnd: "\0" };
/** Far more than a busy machine needs. */
const hangMs = 300_000;

describe("a member bears", () => {
  it(
    "ten thousand watchers on one stream: each hears of its key once, and of no other",
    async () => {
      const count = 10_000;
      const harness = await mustStart();
      const watch = harness.stream(pathOf("Watch/Watch"));
      for (let i = 0; i < count; i++) {
        const requestUnion = { kind: "createRequest", value: { key: `k${i % 5000}` } };
        watch.receive(encodeRequest("Watch/Watch", { requestUnion }));
        if (i % 100 === 0) await harness.settle();
      }
      await harness.settle();
      const created = watch.take().map((message) => decodeResponse("Watch/Watch", message));
      expect(created.filter((message) => message.created === true)).toHaveLength(count);
      await harness.must("KV/Put", { key: "k7" });
      await harness.must("KV/Put", { key: "elsewhere" });
      await harness.settle();
      const told = watch.take().map((message) => decodeResponse("Watch/Watch", message));
      expect(told.map(({ watchId }) => Number(watchId)).sort((a, b) => a - b)).toEqual([7, 5007]);
    },
    hangMs,
  );

  it(
    "a hundred thousand keys on one lease: its end takes them all, in one revision",
    async () => {
      const count = 100_000;
      const harness = await mustStart();
      await harness.must("Lease/LeaseGrant", { ID: 1n, TTL: 100_000n });
      for (let from = 0; from < count; from += 100) {
        const success = Array.from({ length: 100 }, (_, i) => ({
          request: { kind: "requestPut", value: { key: `k${from + i}`, lease: 1n } },
        }));
        await harness.must("KV/Txn", { success });
      }
      const { keys } = await harness.must("Lease/LeaseTimeToLive", { ID: 1n, keys: true });
      expect(keys).toHaveLength(count);
      const { header } = await harness.must("Lease/LeaseRevoke", { ID: 1n });
      expect((header as PlainMessage).revision).toBe(BigInt(count / 100 + 2));
      expect(Number((await harness.must("KV/Range", { ...everything, countOnly: true })).count)).toBe(0);
    },
    hangMs,
  );

  it(
    "a hundred thousand leases, and lets them all run out",
    async () => {
      const count = 100_000;
      const harness = await mustStart();
      for (let from = 0; from < count; from += 500) {
        for (let i = 1; i <= 500; i++) harness.begin("Lease/LeaseGrant", { ID: BigInt(from + i), TTL: 60n });
        await harness.settle();
      }
      expect((await harness.must("Lease/LeaseLeases", {})).leases).toHaveLength(count);
      await harness.advance(60_000);
      for (let step = 0; step < 50; step++) {
        const { leases } = await harness.must("Lease/LeaseLeases", {});
        if ((leases as readonly unknown[]).length === 0) return;
        await harness.advance(20_000);
      }
      expect.fail("leases were left after a thousand seconds");
    },
    hangMs,
  );
});
