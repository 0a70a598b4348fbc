import { join } from "node:path";
import { afterAll, describe, expect, it } from "vitest";
import { judgeCase, listCases, parseHttpCase, readCase, replayHttpCase } from "../../src/index.js";
import { expectations, Tally, testdata } from "./expectations.js";

const names = listCases(testdata, "http");
const fixtures = join(testdata, "http", "fixtures");
const tally = new Tally();
afterAll(() => tally.print("http", names.length));

describe.concurrent("the member answers as recorded", () => {
  for (const name of names) {
    it(name, async () => {
      tally.add(
        await judgeCase(name, expectations, () =>
          replayHttpCase(parseHttpCase(readCase(testdata, name)), { fixtures }),
        ),
      );
    });
  }
});

it("differs from http/lock-wait only by returning the lease in its keys-only read", async () => {
  const amended = readCase(testdata, "http/lock-wait").replace(
    /("keys_only": true.*?"version": "1")/s,
    '$1, "lease": "1"',
  );
  await expect(replayHttpCase(parseHttpCase(amended), { fixtures })).resolves.toBeUndefined();
});
