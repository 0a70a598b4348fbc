// SEED selects the first seed, and QUOTA_SEEDS their number.
import { afterEach, expect, it, vi } from "vitest";
import { clusters } from "../../support/clusters.js";
import { HostileTenants, optionsOf } from "./hostile-tenants.js";

const mustStart = clusters();
const isQuick = process.env.QUORATE_TESTS === "quick";
const length = Number(process.env.QUOTA_SEEDS ?? (isQuick ? 1 : 8));
const seeds = Array.from({ length }, (_, at) => Number(process.env.SEED ?? 1) + at);

afterEach(() => void vi.restoreAllMocks());

it.each(seeds)("contains hostile tenants through leader changes and compactions (SEED=%i)", async (seed) => {
  const search = new HostileTenants(await mustStart(optionsOf(seed)), seed);
  await search.run(isQuick ? 8 : 20);
  expect(search.refusals).toBeGreaterThan(0);
});

it("finds a store that reports no use", async () => {
  const harness = await mustStart(optionsOf(1));
  const ledger = Object.getPrototypeOf(harness.member(await harness.led()).state.mvcc.prefixes);
  vi.spyOn(ledger, "add").mockImplementation(() => {});
  await expect(new HostileTenants(harness, 1).run(10)).rejects.toThrow(/^(the (bytes|keys) of|NOSPACE)/);
});
