import { AuthError } from "./auth-error.js";
import type { TokenProvider } from "./token-provider.js";

/** Disables tokens. Password logins fail, so only client certificates identify users. */
export const noTokens: TokenProvider = {
  isReplicated: false,
  issue() {
    throw new AuthError({ code: "auth/no-tokens" });
  },
  identify: () => undefined,
  logIndexOf: () => undefined,
  revokeUserTokens() {},
  revokeAllTokens() {},
};
