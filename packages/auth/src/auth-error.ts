import { CodedError } from "@quorate/common";

/**
 * The details of an `AuthError`. None contains a name, key, password or token, so they are safe to log and to return.
 */
export type AuthFault =
  /** The request has no credentials. */
  | { code: "auth/no-credentials" }
  | { code: "auth/invalid-token" }
  /** The identity was established before the last change of users or roles. Identify the caller again. */
  | { code: "auth/old-revision" }
  | { code: "auth/permission-denied" }
  | { code: "auth/not-enabled" }
  /** The user does not exist, or the password is wrong. */
  | { code: "auth/login-failed" }
  /** The user has no password and can log in by certificate only. */
  | { code: "auth/no-password-user" }
  | { code: "auth/password-too-long"; bytes: number; bytesMax: number }
  /** The queue of passwords to hash or compare is full. */
  | { code: "auth/too-many-logins" }
  /** The bcrypt library has failed, as it does on a system for which its native code is not installed. */
  | { code: "auth/bcrypt-failed" }
  /** Only a public key is configured, which can verify tokens but not sign them. */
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
  /**
   * While auth is enabled, the root user and its root role cannot be removed, so that an administrator can always log
   * in.
   */
  | { code: "auth/root-protected" }
  /** Enabling needs a user root. */
  | { code: "auth/root-user-missing" }
  /** Enabling needs user root to have the role root. */
  | { code: "auth/root-role-missing" };

/** A call was rejected, and changed nothing. */
export class AuthError extends CodedError<AuthFault> {}
