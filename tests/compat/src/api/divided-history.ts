import type { ApiCase } from "./api-case.js";

/** `api/watch/fragment`, except that the history which etcd sends as one message of 5.4 MB may come in several. */
export function withDividedHistory(recorded: ApiCase): ApiCase {
  const oversized = recorded.steps.filter((step) => "expect" in step && step.expect === "n")[1];
  return { ...recorded, steps: recorded.steps.map((step) => (step === oversized ? { ...step, merged: true } : step)) };
}
