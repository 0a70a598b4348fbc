import { CodedError, type LeaseId } from "@quorate/common";

/** The details of a `LeaseError`. */
export type LeaseFault =
  | { code: "lease/not-found"; id: LeaseId }
  | { code: "lease/exists"; id: LeaseId }
  | { code: "lease/ttl-too-large"; ttlSeconds: number; maxTtlSeconds: number }
  | { code: "lease/not-primary" };

/** The lessor rejected a call, and changed nothing. */
export class LeaseError extends CodedError<LeaseFault> {}
