import type { LogIndex } from "@quorate/common";
import type { AuthRevision, Identity } from "./records.js";

/** A replicated login, from which every member derives the same simple token. */
export type Login = Readonly<{
  user: string;
  revision: AuthRevision;
  /** Random letters, chosen by the member that compared the password. */
  nonce: string;
  /** The index of the login's log entry. */
  index: LogIndex;
}>;

/** Issues tokens and resolves them to identities. */
export interface TokenProvider {
  /** True if a member recognizes only tokens that it has issued itself, so that every member must apply each login. */
  readonly isReplicated: boolean;
  /** True: all tokens come from an outside issuer. */
  readonly isVerifyOnly?: boolean;
  /** @throws AuthError "auth/cannot-sign", "auth/no-tokens". */
  issue(login: Login): string;
  /**
   * @param current the auth revision to assume for a token that contains none. @returns undefined for an invalid or
   * expired token.
   */
  identify(token: string, current: AuthRevision): Identity | undefined;
  /**
   * The index of the log entry that issued this token, if logins are replicated. A member must apply that entry before
   * it can reject the token as invalid.
   */
  logIndexOf(token: string): LogIndex | undefined;
  /** Revokes a user's tokens, if the provider can. Called when the password changes or the user is deleted. */
  revokeUserTokens(user: string): void;
  /** Revokes all tokens, if the provider can. */
  revokeAllTokens(): void;
}
