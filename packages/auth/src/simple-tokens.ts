import { checkInteger, checkType, type Clock, type LogIndex, type Random } from "@quorate/common";
import { checkNumber } from "@quorate/common/internal";
import type { AuthRevision, Identity } from "./records.js";
import type { Login, TokenProvider } from "./token-provider.js";

export type SimpleTokensOptions = Readonly<{
  /** A token expires when it has not been used for this long. Default 300_000. */
  ttlMs: number;
  /**
   * Above this number of tokens, the oldest ones of the users with the most tokens are evicted. Read at each login.
   * Default 1_000_000.
   */
  tokensMax: number;
}>;

const defaults: SimpleTokensOptions = { ttlMs: 300_000, tokensMax: 1_000_000 };
const sweepsPerTtl = 10;

/** `identity` is reallocated only when the auth revision has changed. */
type Token = { identity: Identity; expiresAtMs: number };

/**
 * etcd's simple tokens, of the form `<nonce>.<log index>`. Each member that applies the login keeps the token in
 * memory. Every use extends its lifetime, a restart loses it, and it always identifies the user at the current auth
 * revision.
 */
export class SimpleTokens implements TokenProvider {
  /** Every member must apply each login, because it recognizes only the tokens in its own memory. */
  readonly isReplicated = true;
  readonly #options: SimpleTokensOptions;
  /** The caller's own object, from which `tokensMax` is read at each login, so that the caller can change it. */
  readonly #givenOptions: Partial<SimpleTokensOptions>;
  readonly #clock: Pick<Clock, "monotonicMs">;
  /** In the order of issue. */
  readonly #tokens = new Map<string, Token>();
  #nextSweepMs = 0;

  constructor(options: Partial<SimpleTokensOptions>, ports: { clock: Pick<Clock, "monotonicMs"> }) {
    this.#options = { ...defaults, ...options };
    checkNumber(this.#options.ttlMs, "options.ttlMs", Number.NEGATIVE_INFINITY);
    checkNumber(this.#options.tokensMax, "options.tokensMax");
    checkType(ports?.clock?.monotonicMs, "ports.clock.monotonicMs", "function");
    this.#givenOptions = options;
    this.#clock = ports.clock;
  }

  get size(): number {
    return this.#tokens.size;
  }

  issue(login: Login): string {
    // Without a nonce the token could be guessed.
    checkType(login.nonce, "login.nonce (the result of makeNonce)", "string");
    checkInteger(login.index, "login.index");
    const nowMs = this.#clock.monotonicMs();
    this.#sweep(nowMs);
    const token = `${login.nonce}.${login.index}`;
    const { user, revision } = login;
    this.#tokens.set(token, { identity: { user, revision }, expiresAtMs: nowMs + this.#options.ttlMs });
    return token;
  }

  identify(text: string, current: AuthRevision): Identity | undefined {
    const token = this.#tokens.get(text);
    if (token === undefined) return undefined;
    const nowMs = this.#clock.monotonicMs();
    if (nowMs >= token.expiresAtMs) {
      this.#tokens.delete(text);
      return undefined;
    }
    token.expiresAtMs = nowMs + this.#options.ttlMs;
    if (token.identity.revision !== current) token.identity = { user: token.identity.user, revision: current };
    return token.identity;
  }

  logIndexOf(token: string): LogIndex | undefined {
    const index = /^[A-Za-z]+\.([0-9]{1,15})$/.exec(token)?.[1];
    return index === undefined ? undefined : (Number(index) as LogIndex);
  }

  /** @returns false if the token was unknown. */
  revoke(token: string): boolean {
    return this.#tokens.delete(token);
  }

  revokeUserTokens(user: string): void {
    for (const [text, token] of this.#tokens) if (token.identity.user === user) this.#tokens.delete(text);
  }

  revokeAllTokens(): void {
    this.#tokens.clear();
  }

  /**
   * Deletes expired tokens periodically or when the table is full, because a scan at each login would cost too much.
   */
  #sweep(nowMs: number): void {
    const tokensMax = this.#givenOptions?.tokensMax ?? defaults.tokensMax;
    const isFull = this.#tokens.size >= tokensMax;
    if (nowMs < this.#nextSweepMs && !isFull) return;
    this.#nextSweepMs = nowMs + this.#options.ttlMs / sweepsPerTtl;
    for (const [text, token] of this.#tokens) if (nowMs >= token.expiresAtMs) this.#tokens.delete(text);
    // Evict 1% at once. Otherwise each further login would scan the full table.
    if (isFull) this.#evict(this.#tokens.size + 1 - Math.ceil(0.99 * tokensMax));
  }

  #evict(count: number): void {
    const countByUser = new Map<string, number>();
    for (const { identity } of this.#tokens.values())
      countByUser.set(identity.user, (countByUser.get(identity.user) ?? 0) + 1);
    // Find the highest per-user limit that evicts at least `count` tokens.
    let perUserMax = 0;
    let sum = 0;
    for (const [rank, tokens] of [...countByUser.values()].sort((a, b) => b - a).entries()) {
      sum += tokens;
      perUserMax = Math.max(perUserMax, Math.floor((sum - count) / (rank + 1)));
    }
    const keptMax = this.#tokens.size - count;
    for (const [text, { identity }] of this.#tokens) {
      if (this.#tokens.size <= keptMax) return;
      const tokens = countByUser.get(identity.user) ?? 0;
      if (tokens <= perUserMax) continue;
      countByUser.set(identity.user, tokens - 1);
      this.#tokens.delete(text);
    }
  }
}

const nonceLetters = 16;
const letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";

/**
 * Generates the secret part of a simple token.
 * @param random must be cryptographically secure.
 */
export function makeNonce(random: Pick<Random, "integer">): string {
  let nonce = "";
  for (let i = 0; i < nonceLetters; i++) nonce += letters[random.integer(0, letters.length - 1)];
  return nonce;
}
