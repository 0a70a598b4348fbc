import type { LogIndex } from "@quorate/common";
import type { AuthRevision, Identity } from "./records.js";

/** A login that was replicated: each member that carries it out makes the same simple token of it. */
export type Login = Readonly<{
  user: string;
  revision: AuthRevision;
  /** Random letters, chosen by the member that compared the password. */
  nonce: string;
  /** The entry of the log that brought the login. */
  index: LogIndex;
}>;

/** Makes tokens and knows whom they speak for. */
export interface TokenProvider {
  /** True: a member knows a token only when it has issued the same one itself, so each has to carry out every login. */
  readonly isShared: boolean;
  /** True: all tokens come from an outside issuer. */
  readonly isVerifyOnly?: boolean;
  /** @throws AuthError "auth/cannot-sign", "auth/no-tokens". */
  issue(login: Login): string;
  /** @param current the revision that a token stands for which names none. @returns undefined for a token that is not valid (any more). */
  identify(token: string, current: AuthRevision): Identity | undefined;
  /**
   * The entry of the log that brings this token, when it is of a kind that the log brings: a member that has not applied it yet has to wait for it
   * before it can say that the token is not valid.
   */
  entryOf(token: string): LogIndex | undefined;
  /** The password has changed or the user is gone: tokens made for it before end, where that is possible. */
  endUser(user: string): void;
  /** Ends all tokens, where that is possible. */
  endAll(): void;
}
