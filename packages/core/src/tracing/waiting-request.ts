import type { Context } from "@opentelemetry/api";

/** A sampled request that needs a leader. `sinceMs` is on the wall clock. */
export type WaitingRequest = Readonly<{ parent: Context; sinceMs: number }>;
