import { silentLogger } from "@quorate/common";
import { MvccError } from "@quorate/mvcc";
import { describe, expect, it } from "vitest";
import { defragmentAtStart } from "../../src/member/defragment-at-start.js";

const mebibyte = 1024 * 1024;

async function run(freeBytes: number, megabytes: number, failure?: Error) {
  const said: string[] = [];
  const size = { totalBytes: 10 * mebibyte, inUseBytes: 10 * mebibyte - freeBytes };
  let defragmentations = 0;
  const mvcc = {
    size: () => ({ ...size }),
    whenCompacted: async () => {},
    defragment: async () => {
      if (failure !== undefined) throw failure;
      defragmentations += 1;
      size.totalBytes = size.inUseBytes;
    },
  };
  const clock = { monotonicMs: () => 0, wallMs: () => 0, after: () => ({ cancel: () => {} }) };
  const logger = {
    ...silentLogger,
    info: (message: string) => said.push(message),
    warn: (message: string) => said.push(message),
  };
  await defragmentAtStart(mvcc, megabytes, { clock, logger });
  return { defragmentations, said };
}

describe("defragmentAtStart", () => {
  it("waits until enough would be freed", async () => {
    expect(await run(3 * mebibyte - 1, 3)).toEqual({ defragmentations: 0, said: ["Skipping defragmentation"] });
    expect(await run(3 * mebibyte, 3)).toEqual({ defragmentations: 1, said: ["finished defragmenting directory"] });
  });

  it("lets the member start without the space for it, but not with a corrupt database", async () => {
    const failure = (code: "mvcc/no-space" | "mvcc/corrupt") => new MvccError({ code, path: "db", reason: "" });
    expect((await run(3 * mebibyte, 3, failure("mvcc/no-space"))).said).toEqual(["failed to defragment"]);
    await expect(run(3 * mebibyte, 3, failure("mvcc/corrupt"))).rejects.toThrow("mvcc/corrupt");
  });

  it("lets the member start with a file that cannot be replaced", async () => {
    const failure = new MvccError({ code: "mvcc/io", path: "db", reason: "", isIncomplete: true });
    expect((await run(3 * mebibyte, 3, failure)).said).toEqual(["failed to defragment"]);
  });

  it("does nothing when it is switched off", async () => {
    expect(await run(9 * mebibyte, 0)).toEqual({ defragmentations: 0, said: [] });
  });
});
