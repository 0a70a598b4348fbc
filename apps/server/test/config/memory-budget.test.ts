import { ResponseMemory } from "@quorate/core/respond";
import { describe, expect, it } from "vitest";
import { parseByteSize } from "../../src/config/byte-size.js";
import type { Config } from "../../src/config/config.js";
import { resizeBudget, divideMemory } from "../../src/config/memory-budget.js";
import { readConfig } from "../../src/config/read-config.js";
import { storeMemoryOf } from "../../src/member/memory-shares.js";
import { memberSettings } from "../../src/lifecycle/process/member-settings.js";
import { realHostServices } from "../../src/lifecycle/process/real-process.js";

const mebibyte = 2 ** 20;

describe("parseByteSize", () => {
  it.each([
    ["268435456", 256 * mebibyte],
    ["256MiB", 256 * mebibyte],
    ["256Mi", 256 * mebibyte],
    ["1G", 1e9],
    ["1.5gb", 1.5e9],
    ["0", 0],
  ])("reads %s", (text, value) => expect(parseByteSize(text)).toEqual({ kind: "value", value }));

  it.each(["", "-1", "MiB", "1iB", "50%", "99999999T"])("refuses '%s'", (text) => {
    expect(parseByteSize(text).kind).toBe("invalid");
  });
});

describe("--memory-limit", () => {
  const limitOf = (argv: string[], { environment = {}, file = "" } = {}): unknown => {
    const readFile = () => Buffer.from(file);
    const result = readConfig({ ...realHostServices(), argv, environment, readFile, memoryBytes: 1024 * mebibyte });
    return result.kind === "run" ? result.config.memory.limitBytes / mebibyte : result.lines.at(-1)?.fields?.error;
  };

  it("comes from a flag, a variable or a file", () => {
    expect(limitOf(["--memory-limit=256Mi"])).toBe(256);
    expect(limitOf([], { environment: { ETCD_MEMORY_LIMIT: "300MiB" } })).toBe(300);
    expect(limitOf(["--config-file=f"], { file: "memory-limit: 512MiB" })).toBe(512);
    expect(limitOf(["--config-file=f"], { file: "memory-limit: 268435456" })).toBe(256);
  });

  it("defaults to the available memory, and never exceeds it", () => {
    expect([limitOf([]), limitOf(["--memory-limit=8G"])]).toEqual([1024, 1024]);
  });

  it("does not limit the preload, whose pages count only against the container", () => {
    const input = {
      ...realHostServices(),
      argv: ["--memory-limit=256Mi"],
      environment: {},
      memoryBytes: 4096 * mebibyte,
    };
    const { config } = readConfig(input) as { config: Config };
    const settings = memberSettings(config, { member: "." } as never, undefined);
    expect(storeMemoryOf(settings).preloadBytes).toBe(2048 * mebibyte);
  });

  it("names the minimum when it is too small", () => {
    expect(limitOf(["--memory-limit=256"])).toBe("--memory-limit is 256 bytes, but a member needs at least 128MiB");
    expect(limitOf(["--memory-limit=192Mi", "--front-threads=2"])).toMatch(/--front-threads=2 needs at least 224MiB/);
  });
});

describe("divideMemory", () => {
  it.each([128, 256, 1024, 65_536])("gives what fills in normal operation at most a fifth of %d MiB", (limit) => {
    const budget = divideMemory(limit * mebibyte, { apiThreads: 0 });
    const caches =
      budget.blockCacheBytes + budget.blockIndexBytes + budget.recentKeysBytes + budget.compactionHashBytes;
    const pages = budget.writerPageCacheBytes + budget.readerPageCacheBytes;
    expect(caches + pages + budget.writeBufferBytes + budget.logTailBytes).toBeLessThan((limit * mebibyte) / 5);
  });
});

it("resizes a budget, but not beyond --memory-limit", () => {
  const config = { apiThreads: 0, memory: { ...divideMemory(3e8, { apiThreads: 0 }), configuredBytes: 6e8 } };
  const after = (bytes: number) => [resizeBudget(config, bytes), config.memory.heapBytes];
  expect([after(9e8), after(12e8), after(15e7)].flat()).toEqual([true, 2e8, false, 2e8, true, 5e7]);
});

it.each([192, 4096])("bounds sorts and watch queues after a resize to %i MiB as after a start", (mebibytes) => {
  const config = { apiThreads: 0, memory: divideMemory(1024 * mebibyte, { apiThreads: 0 }) };
  const resized = new ResponseMemory(config, {});
  resizeBudget(config, mebibytes * mebibyte);
  const started = new ResponseMemory({ memory: divideMemory(mebibytes * mebibyte, config) }, {});
  const boundsOf = ({ forReads, bounds }: ResponseMemory) => [
    forReads.reserveSort(),
    forReads.sortedBytesMax,
    bounds.rangeBytes,
    bounds.watchBytes,
  ];
  expect(boundsOf(resized)).toEqual(boundsOf(started));
});
