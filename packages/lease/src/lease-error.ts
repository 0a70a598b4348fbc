import { CodedError, type LeaseId } from "@quorate/common";

/** The details of a `LeaseError`. */
export type LeaseFault =
  | { code: "lease/not-found"; id: LeaseId }
  | { code: "lease/exists"; id: LeaseId }
  | { code: "lease/ttl-too-large"; ttlSeconds: number; maxTtlSeconds: number }
  | { code: "lease/not-primary" };

/** The lessor rejected a call, and changed nothing. */
export class LeaseError extends CodedError<LeaseFault> {
  constructor(fault: LeaseFault, options?: ErrorOptions) {
    super(fault, options, describe(fault));
  }
}

function describe(fault: LeaseFault): string {
  switch (fault.code) {
    case "lease/not-found":
      return `the lease ${fault.id} does not exist`;
    case "lease/exists":
      return `the lease ${fault.id} already exists`;
    case "lease/ttl-too-large":
      return `a TTL of ${fault.ttlSeconds} seconds is above the limit of ${fault.maxTtlSeconds}`;
    case "lease/not-primary":
      return "only the leader renews leases";
  }
}
