import { describe, expect, it } from "vitest";
import { type JournalSocket, JournalWriter } from "../src/journal-writer.js";
import { createLogger } from "../src/index.js";
import { LogOutputError } from "../src/log-output.js";

/** A journal that has room for so many entries until it is read, and what went to stderr instead. */
function build(room = Number.POSITIVE_INFINITY) {
  const entries: string[] = [];
  const stderr: string[] = [];
  const journal = { room, isDown: false };
  const socket: JournalSocket = {
    send: (entry) => {
      if (journal.isDown) throw new Error("ECONNREFUSED");
      if (journal.room === 0) return false;
      journal.room -= 1;
      entries.push(/MESSAGE=(.*)\n/.exec(Buffer.from(entry).toString())?.[1] ?? "");
      return true;
    },
    close: () => void entries.push("closed"),
  };
  const fallback = { write: (line: string) => void stderr.push(line), takeLostLines: () => 0, close: () => {} };
  return { writer: new JournalWriter(socket, "quorate", fallback), entries, stderr, journal, socket };
}

describe("JournalWriter", () => {
  it("keeps the order while the journal has no room", async () => {
    const { writer, entries, stderr, journal } = build(1);
    for (const line of ["a\n", "b\n", "c\n"]) writer.write(line);
    expect(entries).toEqual(["a"]);
    journal.room = 10;
    await expect.poll(() => entries).toEqual(["a", "b", "c"]);
    writer.close();
    expect(entries).toEqual(["a", "b", "c", "closed"]);
    expect(stderr).toEqual([]);
  });

  it("writes to stderr what the journal refuses, and to the journal again when it is back", () => {
    const { writer, entries, stderr, journal } = build();
    journal.isDown = true;
    writer.write("a\n");
    journal.isDown = false;
    writer.write("b\n");
    expect([entries, stderr]).toEqual([["b"], ["a\n"]]);
    writer.close();
  });

  it("writes to stderr what a journal that stands still has not read in the end, or would make too much", () => {
    const { writer, stderr } = build(0);
    const long = `${"x".repeat(600_000)}\n`;
    writer.write(long);
    writer.write(long);
    expect(stderr).toEqual([long]);
    writer.close();
    expect(stderr).toEqual([long, long]);
  });
});

describe("createLogger, to the journal", () => {
  it("names the priority of each line, in any format", () => {
    const entries: string[] = [];
    const open = (): JournalSocket => ({
      send: (entry) => entries.push(Buffer.from(entry).toString()) > 0,
      close: () => {},
    });
    const journal = { open, identifier: "etcd" };
    const logger = createLogger({ level: "info", format: "console", outputs: ["systemd/journal"] }, { journal });
    logger.info("hello", { a: 1 });
    logger.error("oh");
    logger.close();
    expect(entries[0]).toMatch(
      /^PRIORITY=6\nSYSLOG_IDENTIFIER=etcd\nPACKAGE=telemetry\/test\nMESSAGE=.*\thello\t\{"a": 1\}\n$/,
    );
    expect(entries[1]).toMatch(/^PRIORITY=3\n/);
  });

  it("says why there is no journal", () => {
    const open = (): JournalSocket => {
      throw new Error("no such file");
    };
    const options = { level: "info", format: "json", outputs: ["systemd/journal"] } as const;
    expect(() => createLogger(options, { journal: { open, identifier: "" } })).toThrow(LogOutputError);
    expect(() => createLogger(options)).toThrow(LogOutputError);
  });
});
