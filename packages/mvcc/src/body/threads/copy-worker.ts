import { parentPort, workerData } from "node:worker_threads";
import { fileJobs, type JobName } from "./file-jobs.js";
import { ThreadPace } from "./thread-pace.js";

// A thread for one backup or scrub: the store thread goes on writing. What it throws reaches its starter as an error.
run(workerData).catch(throwUncaught);

async function run(job: { name: JobName; request: never; pacing: SharedArrayBuffer | undefined }): Promise<void> {
  const report = (message: unknown): void => parentPort?.postMessage(message);
  const pace = new ThreadPace(job.pacing);
  const slices = fileJobs[job.name](job.request, { report, rest: () => pace.rest() });
  for (let slice = slices.next(); ; slice = slices.next()) {
    if (slice.done === true) return report(slice.value);
    await slice.value;
    pace.rest();
  }
}

/** A rejection would not end the thread with an error under every `--unhandled-rejections` mode. */
function throwUncaught(error: unknown): void {
  queueMicrotask(() => {
    throw error;
  });
}
