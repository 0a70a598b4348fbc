// With its defaults, V8 lets a process that works for minutes keep well over 100 MiB of garbage, so the memory of a
// backup command would grow with the archive. Decision 0061 describes the flags, and why some may change later.
import { getHeapSpaceStatistics, setFlagsFromString } from "node:v8";
import { ifV8Has } from "@quorate/common/internal";

/** The wanted size of V8's two semi-spaces together. With the initial size, a replay takes a fifth more CPU time. */
const youngGenerationBytes = 16 * 1024 * 1024;
const youngCheckMs = 25;

function setFlags(...flags: string[]): void {
  for (const flag of flags) setFlagsFromString(flag);
}

/** The flag for the growth factor of the young generation. `ifV8Has` omits a flag that this version of V8 lacks. */
const youngGrowth = (factor: number): string[] => ifV8Has("young-growth", `--semi-space-growth-factor=${factor}`);

/**
 * Sets V8's flags for the next phase of a command that reads a backup archive: listing its objects, or replaying its
 * Raft log. The listing begins before the process has started any other thread.
 */
export function tuneForArchive(phase: "listing" | "replaying"): void {
  if (phase === "listing") {
    setFlags(
      "--no-allocation-site-pretenuring",
      "--heap-growing-percent=70",
      ...ifV8Has("external-memory", "--external-memory-accounted-in-global-limit"),
      ...ifV8Has("young-buffers", "--scavenger-max-new-space-capacity-mb=1"),
      ...youngGrowth(1),
      // A listing mostly waits, and TurboFan's memory would stay resident.
      ...ifV8Has("compilers", "--battery-saver-mode"),
    );
    return;
  }
  setFlags(...ifV8Has("compilers", "--no-battery-saver-mode"));
  // The maximum size of the young generation cannot be set in a running process, but its growth can be stopped.
  setInterval(() => {
    const young = getHeapSpaceStatistics().find(({ space_name }) => space_name === "new_space");
    setFlags(...youngGrowth((young?.space_size ?? 0) < 0.75 * youngGenerationBytes ? 2 : 1));
  }, youngCheckMs).unref();
}
