import { readText } from "@quorate/common/internal";
import { loadSystemCalls } from "../../ports/system-calls.js";

/** PR_SET_THP_DISABLE. */
const prSetThpDisable = 41;

/**
 * Opts out of transparent huge pages where the host enables them for all memory, as Debian and Red Hat do. The kernel
 * would fill the unused parts of V8's and the allocator's regions, which takes a tenth or more of the smallest limit.
 */
export function disableTransparentHugePages(): void {
  if (readText("/sys/kernel/mm/transparent_hugepage/enabled")?.includes("[always]") !== true) return;
  try {
    loadSystemCalls().call("int prctl(int option, long value, long, long, long)")(prSetThpDisable, 1, 0, 0, 0);
  } catch {
    // The optional addon is missing, or a sandbox refuses the call. The process then only uses more memory.
  }
}
