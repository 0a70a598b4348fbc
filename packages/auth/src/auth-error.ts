import { CodedError } from "@quorate/common";

/**
 * What is refused, and why. No fault carries a name, a key, a password or a token, so that each may be logged and sent to the caller.
 */
export type AuthFault =
  /** Somebody has to be named: the request came without credentials. */
  | { code: "auth/no-credentials" }
  | { code: "auth/invalid-token" }
  /** The identity was established before the last change of users or roles. Identify the caller again. */
  | { code: "auth/old-revision" }
  | { code: "auth/permission-denied" }
  | { code: "auth/not-enabled" }
  /** There is no such user, or the password is another one. */
  | { code: "auth/login-failed" }
  /** The user has no password and can log in by certificate only. */
  | { code: "auth/no-password-user" }
  | { code: "auth/password-too-long"; bytes: number; bytesMax: number }
  /** As many passwords as allowed wait to be hashed or compared. */
  | { code: "auth/too-many-logins" }
  /** The bcrypt library has failed, as it does on a system for which its native code is not installed. */
  | { code: "auth/bcrypt-failed" }
  /** The keys at hand verify tokens and cannot sign any. */
  | { code: "auth/cannot-sign" }
  /** Tokens are switched off. */
  | { code: "auth/no-tokens" }
  /** A key for signing or verifying tokens cannot be used. `reason` is for the operator. */
  | { code: "auth/invalid-key"; reason: string }
  | { code: "auth/user-name-empty" }
  | { code: "auth/user-exists" }
  | { code: "auth/user-not-found" }
  | { code: "auth/role-name-empty" }
  | { code: "auth/role-exists" }
  | { code: "auth/role-not-found" }
  | { code: "auth/role-not-granted" }
  | { code: "auth/permission-not-granted" }
  | { code: "auth/invalid-range" }
  /** While authorization is enabled, nobody may take away the last way in: user root and its role. */
  | { code: "auth/root-protected" }
  /** Enabling needs a user root. */
  | { code: "auth/root-user-missing" }
  /** Enabling needs user root to have the role root. */
  | { code: "auth/root-role-missing" };

/** A refusal of this package. Nothing was changed. */
export class AuthError extends CodedError<AuthFault> {}
