// With its defaults, V8 lets a process that works for minutes keep well over 100 MiB of garbage, so the memory of a
// backup command would grow with the archive. Decision 0061 describes the flags, and why some may change later.
import { getHeapSpaceStatistics, setFlagsFromString } from "node:v8";
import { bufferBound, ifKnownV8 } from "@quorate/common/internal";

/** The wanted size of each of V8's two semi-spaces. With the initial size, a replay takes a fifth more CPU time. */
const semiSpaceBytes = 8 * 1024 * 1024;
/** The bytes of new buffers after which a replay runs a minor collection. */
const youngBufferBytes = 4 * 1024 * 1024;
const youngCheckMs = 25;

function setFlags(...flags: string[]): void {
  for (const flag of flags) setFlagsFromString(flag);
}

const youngGrowth = (factor: number): string[] => ifKnownV8(`--semi-space-growth-factor=${factor}`);

/**
 * Sets V8's flags for the next phase of a command that reads a backup archive: listing its objects, or replaying its
 * Raft log. The listing begins before the process has started any other thread.
 */
export function tuneForArchive(phase: "listing" | "replaying"): void {
  if (phase === "listing") {
    setFlags(
      "--no-allocation-site-pretenuring",
      "--heap-growing-percent=70",
      ...ifKnownV8("--external-memory-accounted-in-global-limit"),
      ...youngGrowth(1),
      // A listing mostly waits, and TurboFan's memory would stay resident.
      ...ifKnownV8("--battery-saver-mode"),
    );
    return;
  }
  setFlags(...ifKnownV8("--no-battery-saver-mode"));
  const boundBuffers = bufferBound("young");
  setInterval(() => {
    boundBuffers(youngBufferBytes);
    // The maximum size of the young generation cannot be set in a running process, but its growth can be stopped.
    const young = getHeapSpaceStatistics().find(({ space_name }) => space_name === "new_space");
    // `space_size` counts only the pages in use, so it would allow more growth.
    const capacityBytes = (young?.space_used_size ?? 0) + (young?.space_available_size ?? 0);
    setFlags(...youngGrowth(capacityBytes < 0.75 * semiSpaceBytes ? 2 : 1));
  }, youngCheckMs).unref();
}
