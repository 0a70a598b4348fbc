import { execFileSync } from "node:child_process";
import { closeSync, existsSync, mkdtempSync, openSync, readSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { openLogOutputs } from "../src/log-output.js";
import { createLogger } from "../src/logger.js";
import { BestEffortWriter } from "../src/best-effort-writer.js";

/** Both ends of a pipe that only this test uses. */
function openPipe(): { reader: number; writer: number } {
  const directory = mkdtempSync(join(tmpdir(), "quorate-log-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const path = join(directory, "pipe");
  execFileSync("mkfifo", [path]);
  const reader = openSync(path, "r+");
  return { reader, writer: openSync(path, "w") };
}

describe("BestEffortWriter", () => {
  it("does not wait for a reader that stands still, and goes on when it reads again", () => {
    const { reader, writer } = openPipe();
    const output = new BestEffortWriter(writer, { ownsDescriptor: false });
    const line = `${"x".repeat(9999)}\n`;
    for (let count = 0; count < 300; count++) output.write(line);
    const read: string[] = [];
    const buffer = Buffer.alloc(65_536);
    while (!read.join("").endsWith("last\n")) {
      read.push(buffer.toString("latin1", 0, readSync(reader, buffer)));
      if (read.length === 10) output.write("last\n");
      else output.write("");
    }
    const lines = read.join("").split("\n").slice(0, -1);
    expect(lines.at(-1)).toBe("last");
    expect(lines.slice(0, -1).every((text) => text === line.trim())).toBe(true);
    expect(lines.length - 1 + output.takeLostLines()).toBe(300);
    output.close();
    closeSync(reader);
    closeSync(writer);
  });

  it("loses what nobody takes: a pipe without a reader, a closed descriptor", () => {
    const { reader, writer } = openPipe();
    const output = new BestEffortWriter(writer, { ownsDescriptor: false });
    closeSync(reader);
    output.write("into the void\n");
    expect(output.takeLostLines()).toBe(0);
    output.close();
    closeSync(writer);
    new BestEffortWriter(9999, { ownsDescriptor: false }).write("x\n");
  });

  // Linux alone has a device that is always full.
  it.runIf(existsSync("/dev/full"))("loses lines on a full disk, and says how many when there is room again", () => {
    const output = openLogOutputs(["/dev/full"]);
    output.write("x\n");
    expect(output.takeLostLines?.()).toBe(0);
    output.close();
    const said: string[] = [];
    let lost = 3;
    const takeLostLines = (): number => {
      const taken = lost;
      lost = 0;
      return taken;
    };
    const logger = createLogger({
      level: "info",
      format: "json",
      outputs: { write: (line) => said.push(line), takeLostLines, close: () => {} },
    });
    logger.info("there is room");
    expect(said.map((line) => JSON.parse(line))).toMatchObject([
      { msg: "there is room" },
      { msg: "lines of the log could not be written", lines: 3, level: "warn" },
    ]);
  });
});
