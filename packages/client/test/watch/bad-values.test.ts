import { expect, it } from "vitest";
import { type ClientError, everything, json, text, type WatchOptions } from "../../src/index.js";
import { Simulation } from "../fake/simulation.js";

/** Reads a history whose revision 3 has a bad value between two valid ones, until the key "end" or an error. */
async function watchHistory(options: WatchOptions) {
  const simulation = new Simulation();
  await using client = simulation.client();
  const { op } = client.text;
  const read = async () => {
    await client.text.put("before", "1");
    await client.txn({ success: [op.put("a", "2"), op.put("mode", "fast"), op.put("z", "3")] });
    await client.text.put("mode", '"fast"');
    await client.text.put("end", "4");
    const watch = client.keyspace({ key: text, value: json() }).watch(everything, { startRevision: 2n, ...options });
    const keys: string[] = [];
    try {
      for await (const { key } of watch) if (keys.push(key) && key === "end") break;
      return { keys };
    } catch (error) {
      return { keys, error, resumeRevision: watch.resumeRevision };
    }
  };
  return await simulation.run(read());
}

it("delivers the revisions before a bad value, and names its revision", async () => {
  const error = { code: "client/bad-value", revision: 3n, message: expect.stringContaining('"mode"') };
  expect(await watchHistory({})).toMatchObject({ keys: ["before"], error, resumeRevision: 3n });
});

it("delivers the event that corrects a bad value, although its previous entry cannot be decoded", async () => {
  expect(await watchHistory({ startRevision: 4n, previous: true })).toEqual({ keys: ["mode", "end"] });
});

it("leaves out only the bad event with onBadValue", async () => {
  const errors: ClientError[] = [];
  const result = await watchHistory({ onBadValue: (error) => errors.push(error) });
  expect(result).toEqual({ keys: ["before", "a", "z", "mode", "end"] });
  expect(errors).toMatchObject([{ code: "client/bad-value", revision: 3n }]);
});
