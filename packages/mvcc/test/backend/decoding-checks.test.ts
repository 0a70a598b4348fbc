import { afterEach, expect, it, vi } from "vitest";
import * as zstd from "../../src/backend/format/zstd.js";
import { checkDatabase, openMvcc } from "../../src/index.js";
import { findCorruption } from "../../src/offline/edit-database.js";
import { buildPorts, removeScratch, scratchDirectory } from "../support/open.js";
import { oneKey, put } from "../support/write.js";

afterEach(removeScratch);

it.each([200, 40_000])(
  "a scrub and the offline check fail where a read does, with a value of %i fields",
  async (fields) => {
    const options = { path: `${scratchDirectory()}/db`, storeThread: false };
    const writer = openMvcc(options, buildPorts());
    put(writer, "event", JSON.stringify(Array.from({ length: fields }, (_, n) => ({ port: (n * n) % 65_521 }))), 77n);
    await writer.close();
    checkDatabase(options.path);

    const { decompress } = { ...zstd };
    using _faulty = vi.spyOn(zstd, "decompress").mockImplementation((source, target) => {
      decompress(source, target);
      target.reverse();
    });
    expect(findCorruption(options.path)).toEqual([expect.stringContaining('key "event"')]);
    const store = openMvcc(options, buildPorts({ fatal: () => {} }));
    await expect(store.scrub({})).rejects.toThrow('key "event"');
    expect(() => store.range({ range: oneKey("event") })).toThrow('key "event"');
    await store.close();
  },
);
