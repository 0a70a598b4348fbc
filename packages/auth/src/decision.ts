import type { AuthFault } from "./auth-error.js";

/** The result of a permission check. */
export type Decision = { readonly kind: "allowed" } | { readonly kind: "refused"; readonly fault: AuthFault };

export const allowed: Decision = { kind: "allowed" };

const refusal = (fault: AuthFault): Decision => ({ kind: "refused", fault });

/** Preallocated denials, so that the check of each request allocates nothing. */
export const refusals = {
  noCredentials: refusal({ code: "auth/no-credentials" }),
  oldRevision: refusal({ code: "auth/old-revision" }),
  denied: refusal({ code: "auth/permission-denied" }),
  userNotFound: refusal({ code: "auth/user-not-found" }),
} as const;
