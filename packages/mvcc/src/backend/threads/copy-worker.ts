import { parentPort, workerData } from "node:worker_threads";
import { fileJobs, type JobName } from "./file-jobs.js";
import { ThreadThrottle } from "./thread-throttle.js";

// The entry point of a thread for one backup or scrub (a verification of the whole file), during which the store thread
// keeps writing. An exception reaches the parent thread as the worker's "error" event.
run(workerData).catch(throwUncaught);

async function run(job: { name: JobName; request: never; pacing: SharedArrayBuffer | undefined }): Promise<void> {
  const report = (message: unknown): void => parentPort?.postMessage(message);
  const pace = new ThreadThrottle(job.pacing);
  const slices = fileJobs[job.name](job.request, { report, pause: () => pace.pause() });
  for (let slice = slices.next(); ; slice = slices.next()) {
    if (slice.done === true) return report(slice.value);
    await slice.value;
    pace.pause();
  }
}

/** A rejection would not end the thread with an error under every `--unhandled-rejections` mode. */
function throwUncaught(error: unknown): void {
  queueMicrotask(() => {
    throw error;
  });
}
