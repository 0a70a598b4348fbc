import { parentPort, resourceLimits, workerData } from "node:worker_threads";
import { assert } from "@quorate/common";
import { MvccError } from "../../mvcc-error.js";
import { BodyExecutor } from "../executor.js";
import { failureKindOf, withSystemCause } from "../failures.js";
import { checkIdentities } from "../file/file-identity.js";
import { replaceFile } from "../file/files.js";
import { boundGarbage } from "./garbage.js";
import type { WriterSettings } from "../format/schema.js";
import type { FromThread, SentError, ThreadStart, ToThread } from "./thread-body.js";

/** The interval at which the thread checks that the database has not been removed or replaced. */
const idleCheckMs = 1000;
const noSpaceRetryMs = 1000;
/** Less garbage is not worth a full collection, which takes several periods of a small CPU quota. */
const releasedBytesMin = 3 * 2 ** 20;

// The store thread: the only writer of the database file.
assert(parentPort !== null, "the store thread is started as a worker");
const port = parentPort;
const executor = open(workerData as ThreadStart);
/** The buffers of finished jobs may take as much as the young generation. */
const garbageBytesMax = (resourceLimits.maxYoungGenerationSizeMb ?? 0) * 2 ** 20;
boundGarbage(garbageBytesMax);

const idleCheck = setInterval(() => {
  try {
    checkIdentities(executor.files);
  } catch (error) {
    clearInterval(idleCheck);
    answer({ kind: "lost", error: toSend(error) });
  }
}, idleCheckMs);

port.on("message", (message: ToThread) => {
  if (message.kind === "close") {
    clearInterval(idleCheck);
    executor.close();
    port.close();
    return;
  }
  try {
    answer({ kind: "done", result: executor.run(message.job) });
  } catch (error) {
    answer({ kind: "failed", error: toSend(error) });
  }
  boundGarbage(message.job.kind === "release-pages" ? Math.min(garbageBytesMax, releasedBytesMin) : garbageBytesMax);
});

function open(start: ThreadStart): BodyExecutor {
  if (start.kind === "take-over") {
    checkIdentities(start.files); // Opening would create a missing file.
    return new BodyExecutor(start.settings);
  }
  replaceFile({ path: start.settings.path, by: start.by });
  const replaced = openWhenSpace(start.settings);
  answer({ kind: "replaced", opened: replaced.readOpened() });
  return replaced;
}

/**
 * Retries until there is free space. A received snapshot may have filled the disk, and SQLite needs space for its -wal
 * and -shm files.
 */
function openWhenSpace(settings: WriterSettings): BodyExecutor {
  for (let attempt = 0; ; attempt++) {
    try {
      return new BodyExecutor(settings);
    } catch (error) {
      const cause = withSystemCause(settings.path, (error as Error).cause ?? error);
      if (failureKindOf(cause) !== "no-space") throw error;
      if (attempt === 0) answer({ kind: "no-space", error: toSend(cause) });
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, noSpaceRetryMs);
    }
  }
}

function answer(message: FromThread): void {
  const { runs = [], blocks = [] } = message.kind === "done" ? message.result : {};
  const gathered = blocks.flatMap((block) => (block === undefined ? [] : [block.bytes.buffer, block.starts.buffer]));
  port.postMessage(message, [...runs.map((run) => run.buffer), ...gathered]);
}

function toSend(error: unknown): SentError {
  const { message, stack, code, errno } = error as NodeJS.ErrnoException;
  return { message, stack, code, errno, fault: error instanceof MvccError ? error.fault : undefined };
}
