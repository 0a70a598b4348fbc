import type { CopyRequest } from "../../mvcc.js";
import { parentPort, workerData } from "node:worker_threads";
import { copyDatabaseInThread } from "../copy/copy.js";
import { checkLiveFile, type LiveCheckRequest } from "../verify/live-check.js";
import { type ScrubRequest, scrubDatabase } from "../verify/scrub.js";

// A thread for one backup or scrub: the store thread goes on writing. What it throws reaches its starter as an error.
// It has time: where the processor is short, those who wait for an answer come first.
const request = workerData as CopyRequest | ScrubRequest | LiveCheckRequest;
const report = (message: unknown): void => parentPort?.postMessage(message);
if ("scrubbed" in request) report(scrubDatabase(request, report));
else if ("checked" in request) report(checkLiveFile(request, () => report("begun")));
else copyDatabaseInThread(request).then(report, throwUncaught);

/** A rejection would not end the thread with an error under every `--unhandled-rejections` mode. */
function throwUncaught(error: unknown): void {
  queueMicrotask(() => {
    throw error;
  });
}
