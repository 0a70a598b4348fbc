import type { Body, BodyJob } from "../jobs.js";

/** A job waits for the promise, if there is one. */
type Barrier = (job: BodyJob) => Promise<unknown> | undefined;

const checkpointingJobs: ReadonlySet<BodyJob["kind"]> = new Set(["checkpoint", "trim", "replace"]);

export function behind(barrier: Barrier | undefined, body: Body): Body {
  if (barrier === undefined) return body;
  return {
    opened: body.opened,
    run: (job, done, failed) => {
      const waiting = barrier(job);
      if (waiting === undefined) body.run(job, done, failed);
      else void waiting.then(() => body.run(job, done, failed));
    },
    close: () => body.close(),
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
