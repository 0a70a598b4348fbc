import { describe, expect, it } from "vitest";
import { processGroup } from "../../src/process/job-processes.js";
import { startJob } from "../../src/process/job.js";
import { becomeSubreaper } from "../../src/process/subreaper.js";

describe.each([
  ["by a subreaper", undefined],
  ["as a process group", processGroup(becomeSubreaper())],
])("a job that is followed %s", (_, processes) => {
  it("does not leave an orphan as a zombie while its command runs", async () => {
    const script = "orphan=$(sleep 0.1 >/dev/null & echo $!); while kill -0 $orphan 2>/dev/null; do sleep 0.05; done";
    const job = await startJob(["sh", "-c", script], {}, processes);
    expect(await job.ended).toEqual({ kind: "exited", code: 0 });
  });

  it("lasts until its background process has been stopped", async () => {
    const job = await startJob(["sh", "-c", "sleep 120 & exit 3"], {}, processes);
    expect(await job.commandEnded).toEqual({ kind: "exited", code: 3 });
    expect(await Promise.race([job.ended, new Promise((resolve) => setImmediate(resolve, "runs"))])).toBe("runs");
    job.signalAll("SIGTERM");
    expect(await job.ended).toEqual({ kind: "exited", code: 3 });
  });

  it("ends at once if its command cannot be started", async () => {
    expect(await (await startJob(["/no/such"], {}, processes)).ended).toMatchObject({ kind: "failed" });
  });
});
