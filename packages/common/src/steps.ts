/**
 * Long work that is divided into short steps. It yields between two steps, so that its caller can
 * serve others. Work that is abandoned must be ended with `return`, which releases what it holds.
 */
export type Steps<T> = Generator<undefined, T, void>;

/** Registers the function that continues the work. It is called once, and never synchronously. */
export type Wait = (resume: () => void) => void;

/** Steps that may also have to wait for something. The next step must not run before `resume`. */
export type WaitingSteps<T> = Generator<Wait | undefined, T, void>;

/** Runs all steps without a break. */
export function runSteps<T>(steps: Steps<T>): T {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}

/** Runs all steps, and gives up the thread only to wait. */
export async function awaitSteps<T>(steps: WaitingSteps<T>): Promise<T> {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
    if (step.value !== undefined) await new Promise<void>(step.value);
  }
}
