export { createLeases } from "./create-leases.js";
export { LeaseError, type LeaseFault } from "./lease-error.js";
export type { LeaseEvent } from "./lease-event.js";
export { LeaseExpiry, type LeaseExpiryOptions, type LeaseExpiryPorts, type RenewalCallback } from "./lease-expiry.js";
export type { LeaseLog } from "./lease-log.js";
export type { LeaseCheckpoint, LeaseRecord } from "./lease-record.js";
export { type LeaseRequestSpan, LeaseSpans } from "./lease-spans.js";
export type { EndedLease, LeaseHandle, Leases, LeasesOptions } from "./leases.js";
// `LeaseWork` lists the expiries and checkpoints that are due, and `Renewal` is the result of a keep-alive.
export { type LeaseEntry, type LeaseWork, Lessor, type Renewal, type TimeToLive } from "./lessor.js";
export type { LessorOptions } from "./lessor-options.js";
