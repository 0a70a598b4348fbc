import type { Metrics } from "@quorate/telemetry";
import type { Family, GaugeCell } from "@quorate/telemetry/internal";
import type { Space } from "../ports/space-files.js";

/** The space on the disk of the data directory or of the WAL. */
export type DirectorySpace = Space & Readonly<{ directory: string }>;

export function collectDisks(metrics: Metrics, disks: { list(): readonly DirectorySpace[]; isFull(): boolean }): void {
  const gauge = (name: string, help: string, labels: readonly string[]) =>
    metrics.own(name, { type: "gauge", help, labels }) as Family<GaugeCell>;
  const free = gauge(
    "quorate_disk_free_bytes",
    "Free space on the disk of the directory, which is data or wal. Absent if the file system reports none.",
    ["directory"],
  );
  const size = gauge("quorate_disk_size_bytes", "Size of that disk, without the blocks reserved for root.", [
    "directory",
  ]);
  const full = gauge(
    "quorate_disk_full",
    "Whether the member rejects writes for lack of disk space (1) or not (0).",
    [],
  );
  metrics.onCollect(() => {
    free.reset();
    size.reset();
    for (const { directory, freeBytes, sizeBytes } of disks.list()) {
      free.with(directory).set(freeBytes);
      size.with(directory).set(sizeBytes);
    }
    full.with().set(Number(disks.isFull()));
  });
}
