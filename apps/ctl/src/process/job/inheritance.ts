// A command under `lock` inherits what it would without `lock`. Most of that passes through this process unchanged, such
// as the directory, the umask and the terminal. But a runtime resets ignored signals, raises the limit on open files
// and marks descriptors to be closed, and a shell edits the environment. So the launcher records those in variables.
// The single executables have no launcher, and find out what they can.
import { constants, readdirSync, readFileSync, readlinkSync } from "node:fs";
import { constants as system } from "node:os";
import { readText } from "@quorate/common/internal";
import { argumentText } from "../../cli/argument-bytes.js";
import { signalBit } from "./c-library.js";

/** What the caller has given this process. */
export type Inheritance = Readonly<{
  /** Entries of the form NAME=VALUE, whose bytes `argumentBytes` returns. */
  environment: readonly string[];
  /** The open descriptors above 2. */
  descriptors: readonly number[];
  /** The numbers of the signals that are ignored. */
  ignoredSignals: readonly number[];
  /** The soft limit on open files, if it is known. */
  filesMax: number | undefined;
}>;

const ownVariables = /^QUORATE_(CALLER_\w+|OUTLIVES_TERMINAL)=/;
const closesOnExec = 0o2000000;

/** Call it before this process opens a file or a socket. */
export function readInheritance(): Inheritance {
  const { QUORATE_CALLER_DESCRIPTORS: descriptors, QUORATE_CALLER_FILES_MAX: filesMax } = process.env;
  return {
    environment: readEnvironment().filter((entry) => !ownVariables.test(entry)),
    descriptors: (descriptors?.split(" ").map(Number) ?? findDescriptors()).filter((descriptor) => descriptor > 2),
    ignoredSignals: readIgnoredSignals(),
    filesMax: Number(filesMax) || undefined,
  };
}

function readEnvironment(): string[] {
  try {
    const recorded = process.env.QUORATE_CALLER_ENVIRONMENT;
    const bytes = recorded ? Buffer.from(recorded, "base64") : readFileSync("/proc/self/environ");
    return argumentText(bytes).split("\0").slice(0, -1);
  } catch {
    return Object.entries(process.env).map(([name, value]) => `${name}=${value}`); // There is no /proc.
  }
}

function readIgnoredSignals(): number[] {
  const recorded = process.env.QUORATE_CALLER_IGNORED_SIGNALS;
  // Bun leaves ignored signals as they are. Like Node, it adds these two.
  const ofRuntime = recorded ? 0n : signalBit(system.signals.SIGPIPE) | signalBit(system.signals.SIGXFSZ);
  const digits = recorded || (/^SigIgn:\s*(\w+)/m.exec(readText("/proc/self/status") ?? "")?.[1] ?? "0");
  const mask = BigInt(`0x${digits}`) & ~ofRuntime;
  return Array.from({ length: 64 }, (_, at) => at + 1).filter((signal) => (mask & signalBit(signal)) !== 0n);
}

/** The open descriptors, except those of the runtime's event loops and of the executable's native library. */
function findDescriptors(): number[] {
  const open = openFiles("self").map(({ descriptor, target }) => {
    const flags = /^flags:\s*(\d+)/m.exec(readText(`/proc/self/fdinfo/${descriptor}`) ?? "")?.[1] ?? "0";
    return { descriptor, target, flags: Number.parseInt(flags, 8) };
  });
  const ofParent = new Set(openFiles(`${process.ppid}`).map(({ target }) => target));
  const isOwn = ({ target, flags }: (typeof open)[number]): boolean => {
    if ((flags & closesOnExec) === 0) return false;
    if (target.startsWith("anon_inode:") || target.includes(`/.quorate-${process.pid}-`)) return true;
    // An event loop holds both ends of its pipes. So does a child of `make`, but it shares them with its parent.
    const hasOtherEnd = open.some((other) => other.target === target && (other.flags ^ flags) & constants.O_WRONLY);
    return target.startsWith("pipe:") && hasOtherEnd && !ofParent.has(target);
  };
  return open.filter((file) => !isOwn(file)).map(({ descriptor }) => descriptor);
}

/** The open files of a process, as far as /proc shows them. */
function openFiles(pid: string): { descriptor: number; target: string }[] {
  const orNone = <Item>(read: () => Item[]): Item[] => {
    try {
      return read();
    } catch {
      return [];
    }
  };
  return orNone(() => readdirSync(`/proc/${pid}/fd`)).flatMap((name) =>
    orNone(() => [{ descriptor: Number(name), target: readlinkSync(`/proc/${pid}/fd/${name}`) }]),
  );
}
