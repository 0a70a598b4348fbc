import { execFileSync, spawnSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { onTestFinished } from "vitest";

/** A disk of its own, of 100 to 300 MB; undefined where this process may not make one. */
export function mountDisk(type = "tmpfs"): string | undefined {
  const directory = mkdtempSync(join(tmpdir(), "quorate-disk-"));
  const isImage = type === "btrfs" || type === "xfs";
  const loop = `truncate -s 300M "$0.img" && mkfs.${type} -q "$0.img" && mount -o loop "$0.img" "$0"`;
  const { status } = spawnSync("sh", ["-c", isImage ? loop : `mount -t ${type} -o size=100m none "$0"`, directory]);
  rmSync(`${directory}.img`, { force: true });
  onTestFinished(() => {
    if (status === 0) execFileSync("umount", ["-l", directory]);
    rmSync(directory, { recursive: true });
  });
  return status === 0 ? directory : undefined;
}
