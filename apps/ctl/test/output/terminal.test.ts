import { SnapshotResponse } from "@quorate/proto";
import { createHash } from "node:crypto";
import { describe, expect, it } from "vitest";
import { runFake } from "../fake-process-io.js";

const shown = { env: { TERM: "xterm" }, isShown: true };

describe("colours", () => {
  it("are for terminals only, and not under NO_COLOR", async () => {
    const coloured = "\x1b[1;31mError:\x1b[0m put command needs";
    const stderr = async (settings: object) => (await runFake(["put"], settings)).stderr.slice(0, coloured.length);
    expect(await stderr(shown)).toBe(coloured);
    for (const env of [{ TERM: "xterm", NO_COLOR: "1" }, { TERM: "dumb" }, {}]) {
      expect(await stderr({ ...shown, env })).toMatch(/^Error: put/);
    }
    expect(await stderr({ ...shown, isShown: false })).toMatch(/^Error: put/);
  });
});

describe("progress", () => {
  const chunks = [Buffer.alloc(512, 1), Buffer.alloc(512, 2)];
  const digest = createHash("sha256").update(Buffer.concat(chunks)).digest();
  const member = {
    onStream(stream: { respond(message: Uint8Array): void; end(): void }, message: Uint8Array | undefined) {
      if (message === undefined) return;
      for (const [index, blob] of [...chunks, digest].entries()) {
        const remainingBytes = BigInt(index === 0 ? 512 : 0);
        stream.respond(SnapshotResponse.encode({ blob, remainingBytes }));
      }
      stream.end();
    },
  };

  it("is one line on a terminal that is gone in the end, and nothing in a pipe", async () => {
    const run = await runFake(["snapshot", "save", "file"], { ...member, ...shown });
    expect(run.exitCode).toBe(0);
    expect(run.stderr).toContain("\r\x1b[K512 B of 1.0 kB, 50%\r\x1b[K");
    expect((await runFake(["snapshot", "save", "file"], { ...member, env: shown.env })).stderr).toBe("");
  });
});

describe("no arguments", () => {
  it("show what to try first", async () => {
    const run = await runFake([], { programName: "quoratectl" });
    expect(run.stdout).toContain("  quoratectl put greeting hello\n  quoratectl get greeting\n");
  });
});
