import type { AuthFault } from "./auth-error.js";

/** The result of a permission check. */
export type Decision = { readonly kind: "allowed" } | { readonly kind: "refused"; readonly fault: AuthFault };

export const allowed: Decision = { kind: "allowed" };

const rejection = (fault: AuthFault): Decision => ({ kind: "refused", fault });

/** Preallocated denials, so that the check of each request allocates nothing. */
export const rejections = {
  noCredentials: rejection({ code: "auth/no-credentials" }),
  oldRevision: rejection({ code: "auth/old-revision" }),
  denied: rejection({ code: "auth/permission-denied" }),
  userNotFound: rejection({ code: "auth/user-not-found" }),
} as const;
