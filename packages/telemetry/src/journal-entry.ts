import type { LogLevel } from "./log-level.js";

/** The fields that the systemd journal stores beside a line's text. */
export type LineFacts = Readonly<{ level: LogLevel /** `<folder>/<file>:<line>`. */; caller: string }>;

/** The priorities of syslog. */
const priorities: Readonly<Record<LogLevel, number>> = {
  debug: 7,
  info: 6,
  warn: 4,
  error: 3,
  dpanic: 2,
  panic: 2,
  fatal: 2,
};

/**
 * One line as an entry of the journal, with the fields that etcd gives it.
 * @param identifier the program's name, which `journalctl -t` looks for.
 * @see systemd, Native Journal Protocol; etcd 3.7.1, logutil.NewJournalWriter.
 */
export function journalEntry(line: string, { level, caller }: LineFacts, identifier: string): Uint8Array {
  return Buffer.concat([
    field("PRIORITY", String(priorities[level])),
    field("SYSLOG_IDENTIFIER", identifier),
    field("PACKAGE", caller.slice(0, Math.max(0, caller.lastIndexOf("/")))),
    field("MESSAGE", line.replace(/\n$/, "")),
  ]);
}

/** A value of several lines is preceded by its length. */
function field(name: string, value: string): Buffer {
  if (!value.includes("\n")) return Buffer.from(`${name}=${value}\n`);
  const bytes = Buffer.from(value);
  const length = Buffer.alloc(8);
  length.writeBigUInt64LE(BigInt(bytes.length));
  return Buffer.concat([Buffer.from(`${name}\n`), length, bytes, Buffer.from("\n")]);
}
