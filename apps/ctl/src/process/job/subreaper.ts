import type { CLibrary } from "./c-library.js";

const PR_SET_CHILD_SUBREAPER = 36;
export const WNOHANG = 1;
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
export function becomeSubreaper({ prctl, waitpid, waitid }: CLibrary): Subreaper | undefined {
  if (prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) < 0) return undefined;
  return {
    reap: (pid) => waitpid(pid, null, WNOHANG) > 0,
    endedChild() {
      const info = Buffer.alloc(siginfo.bytes);
      waitid(P_ALL, 0, info, peek);
      return info.readInt32LE(siginfo.pidAt) || undefined;
    },
  };
}
