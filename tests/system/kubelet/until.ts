import { eventually } from "@quorate/tests-harness";

/** As `eventually`, for Kubernetes on a busy machine: it waits five minutes, and leaves the CPU to what it waits for. */
export async function until(check: () => Promise<unknown>): Promise<void> {
  await eventually(check, { withinMs: 300_000, everyMs: 3000 });
}
