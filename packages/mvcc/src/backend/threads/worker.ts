import { parentPort, resourceLimits, workerData } from "node:worker_threads";
import { assert } from "@quorate/common";
import { MvccError } from "../../mvcc-error.js";
import { BackendExecutor } from "../executor.js";
import { failureKindOf, withSystemCause } from "../failures.js";
import { checkIdentities } from "../file/file-identity.js";
import { replaceFile } from "../file/files.js";
import { boundGarbage, releaseGarbage } from "./garbage.js";
import type { WriterSettings } from "../format/schema.js";
import type { FromThread, SerializedError, ThreadStart, ToThread } from "./thread-backend.js";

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
    respond({ kind: "lost", error: serializeError(error) });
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
    respond({ kind: "done", result: executor.run(message.job) });
  } catch (error) {
    respond({ kind: "failed", error: serializeError(error) });
  }
  if (message.job.kind === "release-pages") releaseGarbage(Math.min(garbageBytesMax, releasedBytesMin));
  boundGarbage(garbageBytesMax);
});

function open(start: ThreadStart): BackendExecutor {
  if (start.kind === "take-over") {
    checkIdentities(start.files); // Opening would create a missing file.
    return new BackendExecutor(start.settings);
  }
  replaceFile({ path: start.settings.path, by: start.by });
  const replaced = openWhenSpace(start.settings);
  respond({ kind: "replaced", opened: replaced.readContents() });
  return replaced;
}

/**
 * Retries until there is free space. A received snapshot may have filled the disk, and SQLite needs space for its -wal
 * and -shm files.
 */
function openWhenSpace(settings: WriterSettings): BackendExecutor {
  for (let attempt = 0; ; attempt++) {
    try {
      return new BackendExecutor(settings);
    } catch (error) {
      const cause = withSystemCause(settings.path, (error as Error).cause ?? error);
      if (failureKindOf(cause) !== "no-space") throw error;
      if (attempt === 0) respond({ kind: "no-space", error: serializeError(cause) });
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, noSpaceRetryMs);
    }
  }
}

function respond(message: FromThread): void {
  const { batches = [], blocks = [] } = message.kind === "done" ? message.result : {};
  const blockBuffers = blocks.flatMap((block) =>
    block === undefined ? [] : [block.bytes.buffer, block.starts.buffer],
  );
  port.postMessage(message, [...batches.map((batch) => batch.buffer), ...blockBuffers]);
}

function serializeError(error: unknown): SerializedError {
  const { message, stack, code, errno } = error as NodeJS.ErrnoException;
  return { message, stack, code, errno, fault: error instanceof MvccError ? error.fault : undefined };
}
