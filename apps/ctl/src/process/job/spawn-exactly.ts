import { constants as files } from "node:fs";
import { constants } from "node:os";
import { getSystemErrorName } from "node:util";
import { argumentBytes } from "../../cli/argument-bytes.js";
import { type CLibrary, signalBit, signalSet } from "./c-library.js";
import type { Inheritance } from "./inheritance.js";

const F_SETFD = 2;
const F_GETFL = 3;
const F_SETFL = 4;
const RLIMIT_NOFILE = 7;
const SIG_IGN = 1;
/** `POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETSIGMASK`. */
const setsSignals = 4 | 8;
/** More than any C library needs for a `posix_spawnattr_t`. */
const attributesBytes = 1024;

/**
 * Starts a command with exactly this inheritance. Node's `spawn` would reset ignored signals, and replace bytes that
 * are not UTF-8. This process ignores the same signals afterwards, and must reap the child itself.
 * @returns the ID of the child.
 * @throws Error with the system's code.
 */
export function spawnExactly(argv: readonly string[], inheritance: Inheritance, c: CLibrary): number {
  const { descriptors, environment, filesMax, ignoredSignals } = inheritance;
  for (const descriptor of [0, 1, 2, ...descriptors]) c.fcntl(descriptor, F_SETFD, 0);
  // Node has made a pipe on standard error non-blocking, so the command's writes would fail whenever it is full.
  for (const stream of [0, 1, 2]) c.fcntl(stream, F_SETFL, c.fcntl(stream, F_GETFL, 0) & ~files.O_NONBLOCK);
  for (const signal of ignoredSignals) c.signal(signal, SIG_IGN);
  const attributes = Buffer.alloc(attributesBytes);
  c.posix_spawnattr_init(attributes);
  c.posix_spawnattr_setflags(attributes, setsSignals);
  c.posix_spawnattr_setsigmask(attributes, signalSet(0n));
  c.posix_spawnattr_setsigdefault(
    attributes,
    signalSet(~ignoredSignals.reduce((all, one) => all | signalBit(one), 0n)),
  );
  const pid = new Int32Array(1);
  const spawn = (words: readonly string[]): number => {
    const [program, lists] = [cString(words[0] ?? ""), [cStrings(words, c), cStrings(environment, c)]];
    return c.posix_spawnp(new Uint8Array(pid.buffer), program, null, attributes, ...lists);
  };
  const error = withFilesMax(filesMax, c, () => {
    const first = spawn(argv);
    // As in a shell, a script needs no `#!` line.
    return first === constants.errno.ENOEXEC ? spawn(["/bin/sh", "-c", 'exec "$0" "$@"', ...argv]) : first;
  });
  if (error === 0) return pid[0] ?? 0;
  const code = getSystemErrorName(-error);
  throw Object.assign(new Error(code), { code });
}

function withFilesMax(filesMax: number | undefined, c: CLibrary, run: () => number): number {
  const own = Buffer.alloc(16);
  if (filesMax === undefined || c.getrlimit(RLIMIT_NOFILE, own) < 0) return run();
  const lowered = Buffer.from(own);
  lowered.writeBigUInt64LE(BigInt(filesMax));
  c.setrlimit(RLIMIT_NOFILE, lowered);
  try {
    return run();
  } finally {
    c.setrlimit(RLIMIT_NOFILE, own);
  }
}

const cString = (text: string): Buffer => Buffer.concat([argumentBytes(text), Buffer.of(0)]);

/** A null-terminated array of pointers. The strings follow it in the same buffer, which keeps them alive. */
function cStrings(texts: readonly string[], { addressOf }: CLibrary): Uint8Array {
  const strings = texts.map(cString);
  let at = 8 * (strings.length + 1);
  const block = Buffer.from(new ArrayBuffer(strings.reduce((sum, { length }) => sum + length, at)));
  for (const [index, string] of strings.entries()) {
    block.writeBigUInt64LE(addressOf(block) + BigInt(at), 8 * index);
    at += string.copy(block, at);
  }
  return block;
}
