import { checkType, type Clock } from "@quorate/common";
import { checkNumber, checkOneOf } from "@quorate/common/internal";
import { createSigner, createVerifier } from "fast-jwt";
import { AuthError } from "./auth-error.js";
import { type JwtKeyFiles, type JwtMethod, jwtMethods, readJwtKeys } from "./jwt-keys.js";
import type { AuthRevision, Identity } from "./records.js";
import type { Login, TokenProvider } from "./token-provider.js";

export type JwtTokensOptions = Readonly<{
  method: JwtMethod;
  /** How long a token lasts. Default 300_000. */
  ttlMs?: number;
  /**
   * The size of the cache of verified tokens. Verifying a signature takes about a hundred times the CPU time that a
   * whole request should. Default 10_000.
   */
  rememberedMax?: number;
}>;

type Claims = Readonly<{ username?: unknown; revision?: unknown; exp?: unknown; nbf?: unknown }>;
type Verified = Readonly<{ identity: Identity; expiresAtSeconds: number }>;

/**
 * JSON Web Tokens with the claims `username`, `revision` and `exp`. Any member with the key can verify them, even after
 * a restart. They cannot be revoked individually, but each change of users or roles outdates the revision in all of
 * them.
 */
export class JwtTokens implements TokenProvider {
  /** Other members need not apply a login, because they can verify its token by themselves. */
  readonly isReplicated = false;
  readonly #options: Required<JwtTokensOptions>;
  readonly #clock: Pick<Clock, "wallMs">;
  /** In the order in which they were verified. */
  readonly #verified = new Map<string, Verified>();
  #sign: ((claims: object) => string) | undefined;
  #verify: (token: string) => Claims;

  /** @throws AuthError "auth/invalid-key". */
  constructor(options: JwtTokensOptions, keys: JwtKeyFiles, ports: { clock: Pick<Clock, "wallMs"> }) {
    this.#options = { ttlMs: 300_000, rememberedMax: 10_000, ...options };
    checkOneOf(this.#options.method, "options.method", jwtMethods);
    checkNumber(this.#options.ttlMs, "options.ttlMs", Number.NEGATIVE_INFINITY);
    checkType(ports?.clock?.wallMs, "ports.clock.wallMs", "function");
    this.#clock = ports.clock;
    ({ sign: this.#sign, verify: this.#verify } = makeCodec(options.method, keys));
  }

  /**
   * Switches to new keys, which invalidates the tokens of the old ones. @throws AuthError "auth/invalid-key", and then
   * keeps the old keys.
   */
  replaceKeys(keys: JwtKeyFiles): void {
    ({ sign: this.#sign, verify: this.#verify } = makeCodec(this.#options.method, keys));
    this.#verified.clear();
  }

  get isVerifyOnly(): boolean {
    return this.#sign === undefined;
  }

  issue({ user, revision }: Pick<Login, "user" | "revision"> & Partial<Pick<Login, "nonce">>): string {
    if (this.#sign === undefined) throw new AuthError({ code: "auth/cannot-sign" });
    const exp = Math.floor((this.#clock.wallMs() + this.#options.ttlMs) / 1000);
    return this.#sign({ username: user, revision, exp });
  }

  identify(token: string): Identity | undefined {
    const nowSeconds = this.#clock.wallMs() / 1000;
    const known = this.#verified.get(token);
    if (known !== undefined) {
      if (nowSeconds < known.expiresAtSeconds) return known.identity;
      this.#verified.delete(token);
      return undefined;
    }
    const verified = this.#verifyAndParse(token, nowSeconds);
    if (verified !== undefined) this.#addToCache(token, verified);
    return verified?.identity;
  }

  logIndexOf(): undefined {}

  revokeUserTokens(): void {}

  revokeAllTokens(): void {}

  #verifyAndParse(token: string, nowSeconds: number): Verified | undefined {
    let claims: Claims;
    try {
      claims = this.#verify(token);
    } catch {
      return undefined; // Whatever is wrong with a token, it identifies nobody.
    }
    const { username, revision, exp, nbf } = claims;
    if (typeof username !== "string" || typeof revision !== "number") return undefined;
    if (!Number.isFinite(revision) || revision < 0) return undefined;
    if (exp !== undefined && (typeof exp !== "number" || nowSeconds >= exp)) return undefined;
    if (nbf !== undefined && (typeof nbf !== "number" || nowSeconds < nbf)) return undefined;
    // External token issuers use a huge revision for a token that must stay valid when permissions change.
    const identity = {
      user: username,
      revision: Math.min(Math.trunc(revision), Number.MAX_SAFE_INTEGER) as AuthRevision,
    };
    return { identity, expiresAtSeconds: exp ?? Number.POSITIVE_INFINITY };
  }

  #addToCache(token: string, verified: Verified): void {
    for (const oldest of this.#verified.keys()) {
      if (this.#verified.size < this.#options.rememberedMax) break;
      this.#verified.delete(oldest);
    }
    this.#verified.set(token, verified);
  }
}

/**
 * The library's time checks are disabled because it would read the system clock. `JwtTokens` checks `exp` and `nbf`
 * itself.
 */
function makeCodec(
  method: JwtMethod,
  files: JwtKeyFiles,
): { sign: ((claims: object) => string) | undefined; verify: (token: string) => Claims } {
  const { signing, verifying } = readJwtKeys(method, files);
  const verify = createVerifier({
    key: verifying,
    algorithms: [method],
    ignoreExpiration: true,
    ignoreNotBefore: true,
  });
  if (signing === undefined) return { sign: undefined, verify };
  return { sign: createSigner({ key: signing, algorithm: method, noTimestamp: true }), verify };
}
