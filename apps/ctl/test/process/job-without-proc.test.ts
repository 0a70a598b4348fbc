import { spawnSync } from "node:child_process";
import { expect, it } from "vitest";

// The job runs in a process of its own, because a subreaper stays one.
it("leaves orphans to init if /proc cannot name them", () => {
  const script = `
    Object.defineProperty(process, "pid", { value: -1 }); // /proc now seems to be that of another PID namespace.
    const { startJob } = await import("${new URL("../../dist/process/job.js", import.meta.url)}");
    const command = 'orphan=$(sleep 60 >/dev/null & echo $!); echo $PPID $(cut -d " " -f 4 /proc/$orphan/stat); kill $orphan';
    await (await startJob(["sh", "-c", command], {})).commandEnded;
    process.exit();`;
  const { stdout } = spawnSync(process.execPath, ["--input-type=module", "-e", script], { encoding: "utf8" });
  expect(stdout).toMatch(/^\d+ \d+\n$/);
  const [owner, parentOfOrphan] = stdout.trim().split(" ");
  expect(parentOfOrphan).not.toBe(owner);
});
