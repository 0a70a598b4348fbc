import type { Steps } from "@quorate/common";
import type { ErrorDetail } from "@quorate/state-machine";
import type { Account } from "../schedule/scheduler.js";
import type { PacedJob, Pacer } from "./pacer.js";

export type Outcome<Result> = { result: Result } | { fault: ErrorDetail };

/**
 * Runs a generator's steps in the scheduler, charged to `account`. `done` is called once, and not before this returns.
 */
export function runPaced<Result>(
  pacer: Pacer,
  account: Account,
  steps: Steps<Outcome<Result>>,
  done: (outcome: Outcome<Result>) => void,
): void {
  const job: PacedJob = {
    account,
    oldestRevision: undefined,
    isRefusable: false,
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
