import type { Backend, BackendJob } from "../jobs.js";

/** Is called before each job of the store thread, which then waits for the returned promise, if there is one. */
type Barrier = (job: BackendJob) => Promise<unknown> | undefined;

const checkpointingJobs: ReadonlySet<BackendJob["kind"]> = new Set(["checkpoint", "trim", "replace"]);

export function withBarrier(barrier: Barrier | undefined, backend: Backend): Backend {
  if (barrier === undefined) return backend;
  return {
    opened: backend.opened,
    run: (job, done, failed) => {
      const waiting = barrier(job);
      if (waiting === undefined) backend.run(job, done, failed);
      else void waiting.then(() => backend.run(job, done, failed));
    },
    close: () => backend.close(),
  };
}

/**
 * Makes a checkpoint, and the job after it, wait for the reader threads' current reads. A read that began before the
 * last commit leaves a checkpoint incomplete, and one that began before the checkpoint ended keeps the next write from
 * reusing SQLite's log. Without this barrier, overlapping reads would let the log grow without bound.
 */
export function aroundCheckpoints(whenReadsEnded: () => Promise<unknown> | undefined): Barrier {
  let isCheckpoint = false;
  return ({ kind }) => {
    const followsCheckpoint = isCheckpoint;
    isCheckpoint = checkpointingJobs.has(kind);
    return isCheckpoint || followsCheckpoint ? whenReadsEnded() : undefined;
  };
}
