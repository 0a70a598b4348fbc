import { describe, expect, it } from "vitest";
import { readInheritance } from "../../src/process/job/inheritance.js";
import { startJob } from "../../src/process/job/job.js";

const start = (...argv: string[]) =>
  startJob(argv, { env: {}, stdin: "none" }, { ...readInheritance(), descriptors: [] }, false);

// A job with a guard needs the built program, and is tested in tests/compat/test/ctl.
describe("a job that is followed as a process group", () => {
  it("does not leave an orphan as a zombie while its command runs", async () => {
    const script = "orphan=$(sleep 0.1 >/dev/null & echo $!); while kill -0 $orphan 2>/dev/null; do sleep 0.05; done";
    const job = await start("sh", "-c", script);
    expect(await job.ended).toEqual({ kind: "exited", code: 0 });
  });

  it("lasts until its background process has been stopped", async () => {
    const job = await start("sh", "-c", "sleep 120 & exit 3");
    expect(await job.commandEnded).toEqual({ kind: "exited", code: 3 });
    expect(await Promise.race([job.ended, new Promise((resolve) => setImmediate(resolve, "runs"))])).toBe("runs");
    job.signalAll("SIGTERM");
    expect(await job.ended).toEqual({ kind: "exited", code: 3 });
  });

  it("ends at once if its command cannot be started", async () => {
    expect(await (await start("/no/such")).ended).toMatchObject({ kind: "failed" });
  });
});
