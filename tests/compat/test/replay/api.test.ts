import { afterAll, describe, expect, it } from "vitest";
import { withDividedHistory } from "../../src/api/divided-history.js";
import { judgeCase, listCases, parseApiCase, productSchema, readCase, replayApiCase } from "../../src/index.js";
import { expectations, Tally, testdata } from "./expectations.js";

const names = [...listCases(testdata, "own"), ...listCases(testdata, "api")];
const tally = new Tally();
afterAll(() => tally.print("api", names.length));

describe.concurrent("the member answers as recorded", () => {
  for (const name of names) {
    it(name, async () => {
      const schema = productSchema();
      tally.add(
        await judgeCase(name, expectations, () => replayApiCase(parseApiCase(readCase(testdata, name)), schema)),
      );
    });
  }
});

it("differs from api/watch/fragment only by dividing the history that etcd sends as one message of 5.4 MB", async () => {
  const recorded = parseApiCase(readCase(testdata, "api/watch/fragment"));
  await expect(replayApiCase(withDividedHistory(recorded), productSchema())).resolves.toBeUndefined();
});
