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

/** The user and the role that an error concerns. */
export type AuthNames = Readonly<{ user?: string | undefined; role?: string | undefined }>;

/** A call was rejected, and changed nothing. Only its message has names. */
export class AuthError extends CodedError<AuthFault> {
  constructor(fault: AuthFault, options?: ErrorOptions, names: AuthNames = {}) {
    super(fault, options, describe(fault, names));
  }
}

function describe(fault: AuthFault, { user, role }: AuthNames): string {
  const theUser = user === undefined ? "the user" : `the user ${JSON.stringify(user)}`;
  const theRole = role === undefined ? "the role" : `the role ${JSON.stringify(role)}`;
  switch (fault.code) {
    case "auth/no-credentials":
      return "the request has no credentials";
    case "auth/invalid-token":
      return "the token is unknown, revoked or expired";
    case "auth/old-revision":
      return "users or roles have changed since the caller was identified";
    case "auth/permission-denied":
      return `${theUser} does not have this permission`;
    case "auth/not-enabled":
      return "authentication is not enabled";
    case "auth/login-failed":
      return "the user name or the password is wrong";
    case "auth/no-password-user":
      return `${theUser} has no password, and can log in only with a certificate`;
    case "auth/password-too-long":
      return `the password has ${fault.bytes} bytes, and the limit is ${fault.bytesMax}`;
    case "auth/too-many-logins":
      return "too many passwords are waiting to be checked";
    case "auth/bcrypt-failed":
      return "the bcrypt library has failed";
    case "auth/cannot-sign":
      return "tokens cannot be signed without a private key";
    case "auth/no-tokens":
      return "tokens are switched off";
    case "auth/invalid-key":
      return `the key for tokens cannot be used: ${fault.reason}`;
    case "auth/user-name-empty":
      return "the name of a user must not be empty";
    case "auth/user-exists":
      return `${theUser} already exists`;
    case "auth/user-not-found":
      return `${theUser} does not exist`;
    case "auth/role-name-empty":
      return "the name of a role must not be empty";
    case "auth/role-exists":
      return `${theRole} already exists`;
    case "auth/role-not-found":
      return `${theRole} does not exist`;
    case "auth/role-not-granted":
      return `${theUser} does not have ${theRole}`;
    case "auth/permission-not-granted":
      return `${theRole} has no permission on exactly these keys`;
    case "auth/invalid-range":
      return `the range of a permission for ${theRole} is empty, or begins with an empty key`;
    case "auth/root-protected":
      return `the user "root" and its role "root" cannot be removed while authentication is enabled`;
    case "auth/root-user-missing":
      return `authentication cannot be enabled without a user "root"`;
    case "auth/root-role-missing":
      return `authentication cannot be enabled until the user "root" has the role "root"`;
  }
}
