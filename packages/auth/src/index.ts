export type { Auth, AuthKeys, AuthOptions, AuthPermission } from "./auth.js";
export { AuthError, type AuthFault } from "./auth-error.js";
export { AuthSpans } from "./auth-spans.js";
export { AuthStore } from "./auth-store.js";
export { createAuth } from "./create-auth.js";
// The result of a permission check: allowed, or refused with the reason.
export type { Decision } from "./decision.js";
export type { JwtKeyFiles } from "./jwt-keys.js";
export { JwtTokens, type JwtTokensOptions } from "./jwt-tokens.js";
export { type KeyRange, prefixRange } from "./key-range.js";
export { noTokens } from "./no-tokens.js";
export { Passwords, type PasswordsOptions } from "./passwords.js";
export {
  Access,
  type AuthRecord,
  type AuthRevision,
  type Grant,
  type Identity,
  type Role,
  type User,
} from "./records.js";
export { makeNonce, SimpleTokens, type SimpleTokensOptions } from "./simple-tokens.js";
export type { Login, TokenProvider } from "./token-provider.js";
