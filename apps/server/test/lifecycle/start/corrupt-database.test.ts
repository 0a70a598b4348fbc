import { existsSync, statSync, truncateSync, writeFileSync } from "node:fs";
import { closeSync, openSync, writeSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { RecoverError } from "../../../src/member/recover-error.js";
import type { Harness } from "../../support/harness.js";
import { harnesses } from "../../support/harnesses.js";

const mustStart = harnesses();

async function fill(harness: Harness): Promise<void> {
  for (let i = 0; i < 40; i++) await harness.must("KV/Put", { key: `k${i % 20}`, value: `${i}`.repeat(300) });
  await harness.stop();
}

/** Writes over all of the file but its first pages, which are all that opening it reads. */
function spoilMiddle(path: string): void {
  const file = openSync(path, "r+");
  const { size } = statSync(path);
  for (let page = 8; page < size / 4096; page++) writeSync(file, Buffer.alloc(2000, 0xa5), 0, 2000, page * 4096);
  closeSync(file);
}

describe("a member whose database is damaged", () => {
  it.each<[string, (path: string) => void]>([
    ["cut short", (path) => truncateSync(path, statSync(path).size - 8192)],
    ["written over", (path) => writeFileSync(path, "no database any more".repeat(1000))],
    ["damaged where a start first reads keys", spoilMiddle],
    [
      "known to be damaged inside",
      (path) => {
        spoilMiddle(path);
        writeFileSync(`${path}.suspect`, "database disk image is malformed");
      },
    ],
  ])("builds it again from a whole log when the file is %s", async (_, corruption) => {
    const harness = await mustStart();
    await fill(harness);
    corruption(harness.databasePath);
    await harness.start();
    const { kvs, header } = await harness.must("KV/Range", { key: "k", rangeEnd: "l" });
    expect([(kvs as unknown[]).length, (header as { revision: bigint }).revision]).toEqual([20, 41n]);
    expect(existsSync(`${harness.databasePath}.damaged`)).toBe(true);
    expect(existsSync(`${harness.databasePath}.suspect`)).toBe(false);
  });

  it("does not start when the log has dropped its beginning", async () => {
    const harness = await mustStart({ options: { snapshotCount: 5, segmentsKept: 1, segmentBytesMax: 4096 } });
    await fill(harness);
    truncateSync(harness.databasePath, statSync(harness.databasePath).size - 8192);
    const failure: unknown = await harness.start().then(
      () => "started",
      (error: unknown) => error,
    );
    expect(failure).toBeInstanceOf(RecoverError);
    expect((failure as RecoverError).fault.code).toBe("recover/database-damaged");
    expect(existsSync(harness.databasePath)).toBe(true);
  });

  it("goes on with it when the damage was not in the file", async () => {
    const harness = await mustStart();
    await fill(harness);
    writeFileSync(`${harness.databasePath}.suspect`, "database disk image is malformed");
    await harness.start();
    expect(existsSync(`${harness.databasePath}.suspect`)).toBe(false);
    expect(existsSync(`${harness.databasePath}.damaged`)).toBe(false);
    expect(await harness.must("KV/Range", { key: "k", rangeEnd: "l", countOnly: true })).toMatchObject({ count: 20n });
  });
});
