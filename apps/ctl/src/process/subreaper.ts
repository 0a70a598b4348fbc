import { createRequire } from "node:module";
import { loadSystemCalls, type SystemCall } from "@quorate/common/internal";

const PR_SET_CHILD_SUBREAPER = 36;
const WNOHANG = 1;

/** Reaps a child if it has ended, or for a negative ID one child in that process group. @returns whether it did. */
export type Reap = (pid: number) => boolean;

/**
 * Makes this process a Linux subreaper, which adopts its orphaned descendants in place of init.
 * @returns undefined if this system cannot adopt orphans.
 */
export function becomeSubreaper(): Reap | undefined {
  try {
    return loadCalls().prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) < 0 ? undefined : reapChild;
  } catch {
    return undefined; // This is not Linux, koffi is missing, or a sandbox refuses the call.
  }
}

export const reapChild: Reap = (pid) => {
  try {
    return loadCalls().waitpid(pid, null, WNOHANG) > 0;
  } catch {
    return false; // There is no such child, or the call is not available.
  }
};

let calls: ReturnType<typeof bindCalls> | undefined;
const loadCalls = (): ReturnType<typeof bindCalls> => (calls ??= bindCalls());

function bindCalls(): Readonly<Record<"prctl" | "waitpid", SystemCall>> {
  // The single-file build has no koffi, but its runtime has an FFI.
  if (process.versions.bun !== undefined) {
    return createRequire(import.meta.url)("bun:ffi").dlopen("libc.so.6", {
      prctl: { args: ["int", "u64", "u64", "u64", "u64"], returns: "int" },
      waitpid: { args: ["int", "ptr", "int"], returns: "int" },
    }).symbols;
  }
  const { call } = loadSystemCalls(import.meta.url);
  return { prctl: call("int prctl(int, long, long, long, long)"), waitpid: call("int waitpid(int, void *, int)") };
}
