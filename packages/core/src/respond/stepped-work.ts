import type { Steps } from "@quorate/common";
import type { Fault } from "@quorate/state-machine";
import type { WorkAccount } from "../schedule/scheduler.js";
import type { PacedJob, ResponsePacer } from "./pacer.js";

export type Outcome<Result> = { result: Result } | { fault: Fault };

/**
 * Runs a generator one step (up to its next `yield`) at a time in the scheduler, so that other work runs in between.
 * The time is charged to the client in `account`. `done` is called once, and not before this returns.
 */
export function runPaced<Result>(
  pacer: ResponsePacer,
  account: WorkAccount,
  steps: Steps<Outcome<Result>>,
  done: (outcome: Outcome<Result>) => void,
): void {
  const job: PacedJob = {
    account,
    oldestRevision: undefined,
    isRejectable: false,
    step: () => {
      const step = steps.next();
      if (step.done === true) done(step.value);
      else pacer.schedule(job, { sends: false });
    },
    abort: (fault) => {
      pacer.forget(job);
      steps.return({ fault });
      done({ fault });
    },
  };
  pacer.schedule(job, { sends: false });
}
