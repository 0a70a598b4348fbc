import { createRequire } from "node:module";
import { loadSystemCalls, type SystemCall } from "@quorate/common/internal";

const PR_SET_CHILD_SUBREAPER = 36;
const WNOHANG = 1;
const P_ALL = 0;
/** `WEXITED | WNOHANG | WNOWAIT`: `waitid` names a child that has ended, and does not reap it. */
const peek = 4 | WNOHANG | 0x1000000;
/** The size of `siginfo_t`, and the offset of `si_pid` on 64-bit Linux. */
const siginfo = { bytes: 128, pidAt: 16 };

export type Subreaper = Readonly<{
  /** Reaps this child if it has ended. @returns whether it did. */
  reap(pid: number): boolean;
  /** A child that has ended and has not been reaped, if there is one. */
  endedChild(): number | undefined;
}>;

/**
 * Makes this process a Linux subreaper, which adopts its orphaned descendants in place of init.
 * @returns undefined if this system cannot adopt orphans.
 */
export function becomeSubreaper(): Subreaper | undefined {
  try {
    const { prctl, waitpid, waitid } = loadCalls();
    if (prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) < 0) return undefined;
    return {
      reap(pid) {
        try {
          return waitpid(pid, null, WNOHANG) > 0;
        } catch {
          return false; // There is no such child.
        }
      },
      endedChild() {
        const info = Buffer.alloc(siginfo.bytes);
        try {
          waitid(P_ALL, 0, info, peek);
        } catch {
          // There are no children.
        }
        return info.readInt32LE(siginfo.pidAt) || undefined;
      },
    };
  } catch {
    return undefined; // This is not Linux, koffi is missing, or a sandbox refuses the call.
  }
}

function loadCalls(): Readonly<Record<"prctl" | "waitpid" | "waitid", SystemCall>> {
  // The single-file build has no koffi, but its runtime has an FFI.
  if (process.versions.bun !== undefined) {
    return createRequire(import.meta.url)("bun:ffi").dlopen("libc.so.6", {
      prctl: { args: ["int", "u64", "u64", "u64", "u64"], returns: "int" },
      waitpid: { args: ["int", "ptr", "int"], returns: "int" },
      waitid: { args: ["int", "int", "ptr", "int"], returns: "int" },
    }).symbols;
  }
  const { call } = loadSystemCalls(import.meta.url);
  return {
    prctl: call("int prctl(int, long, long, long, long)"),
    waitpid: call("int waitpid(int, void *, int)"),
    waitid: call("int waitid(int, int, void *, int)"),
  };
}
