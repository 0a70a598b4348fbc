import { afterAll, describe, expect, it } from "vitest";
import { withDividedHistory } from "../../src/api/divided-history.js";
import { withKeysOnlyLeases } from "../../src/api/keys-only-leases.js";
import { judgeCase, listCases, parseApiCase, productSchema, readCase, replayApiCase } from "../../src/index.js";
import { expectations, Tally, testdata } from "./expectations.js";

const names = [...listCases(testdata, "own"), ...listCases(testdata, "api")];
const tally = new Tally();
afterAll(() => tally.print("api", names.length));

describe.concurrent("the member answers as recorded", () => {
  for (const name of names) {
    it(name, async () => {
      const schema = productSchema();
      const recorded = parseApiCase(readCase(testdata, name));
      // The random sequences do not record which lease a key had at a keys-only read.
      const expected = name.startsWith("api/random/") ? withKeysOnlyLeases(recorded, "$maybe") : recorded;
      tally.add(await judgeCase(name, expectations, () => replayApiCase(expected, schema)));
    });
  }
});

it("differs from api/watch/fragment only by dividing the history that etcd sends as one message of 5.4 MB", async () => {
  const recorded = parseApiCase(readCase(testdata, "api/watch/fragment"));
  await expect(replayApiCase(withDividedHistory(recorded), productSchema())).resolves.toBeUndefined();
});

it("differs from api/kv/range_keys_only_lease only by returning the lease", async () => {
  const recorded = parseApiCase(readCase(testdata, "api/kv/range_keys_only_lease"));
  await expect(replayApiCase(withKeysOnlyLeases(recorded, 77), productSchema())).resolves.toBeUndefined();
});
