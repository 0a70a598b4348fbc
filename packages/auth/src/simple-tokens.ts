import { checkInteger, checkNumber, checkType, type Clock, type LogIndex, type Random } from "@quorate/common";
import type { AuthRevision, Identity } from "./records.js";
import type { Login, TokenProvider } from "./token-provider.js";

export type SimpleTokensOptions = Readonly<{
  /** A token ends when it has not been used for this long. Default 300_000. */
  ttlMs: number;
  /** Tokens kept at a time. Beyond that, the oldest of the users with the most end early. Read at each login. Default 1_000_000. */
  tokensMax: number;
}>;

const defaults: SimpleTokensOptions = { ttlMs: 300_000, tokensMax: 1_000_000 };
const sweepsPerTtl = 10;

/** The identity is made anew only when the revision has moved on. */
type Token = { identity: Identity; endsMs: number };

/**
 * Tokens that are kept in memory by each member that carried out the login, `<nonce>.<log index>`. They last as long as they are used, end
 * with a restart, and always stand for the current revision.
 */
export class SimpleTokens implements TokenProvider {
  readonly isShared = true;
  readonly #options: SimpleTokensOptions;
  readonly #given: Partial<SimpleTokensOptions>;
  readonly #clock: Pick<Clock, "monotonicMs">;
  /** In the order of issue. */
  readonly #tokens = new Map<string, Token>();
  #nextSweepMs = 0;

  constructor(options: Partial<SimpleTokensOptions>, ports: { clock: Pick<Clock, "monotonicMs"> }) {
    this.#options = { ...defaults, ...options };
    checkNumber(this.#options.ttlMs, "options.ttlMs", Number.NEGATIVE_INFINITY);
    checkNumber(this.#options.tokensMax, "options.tokensMax");
    checkType(ports?.clock?.monotonicMs, "ports.clock.monotonicMs", "function");
    this.#given = options;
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
    this.#tokens.set(token, { identity: { user, revision }, endsMs: nowMs + this.#options.ttlMs });
    return token;
  }

  identify(text: string, current: AuthRevision): Identity | undefined {
    const token = this.#tokens.get(text);
    if (token === undefined) return undefined;
    const nowMs = this.#clock.monotonicMs();
    if (nowMs >= token.endsMs) {
      this.#tokens.delete(text);
      return undefined;
    }
    token.endsMs = nowMs + this.#options.ttlMs;
    if (token.identity.revision !== current) token.identity = { user: token.identity.user, revision: current };
    return token.identity;
  }

  entryOf(token: string): LogIndex | undefined {
    const index = /^[A-Za-z]+\.([0-9]{1,15})$/.exec(token)?.[1];
    return index === undefined ? undefined : (Number(index) as LogIndex);
  }

  endUser(user: string): void {
    for (const [text, token] of this.#tokens) if (token.identity.user === user) this.#tokens.delete(text);
  }

  endAll(): void {
    this.#tokens.clear();
  }

  /** Drops what has ended, now and then: a look at all of them for each login would cost too much. */
  #sweep(nowMs: number): void {
    const tokensMax = this.#given?.tokensMax ?? defaults.tokensMax;
    const isFull = this.#tokens.size >= tokensMax;
    if (nowMs < this.#nextSweepMs && !isFull) return;
    this.#nextSweepMs = nowMs + this.#options.ttlMs / sweepsPerTtl;
    for (const [text, token] of this.#tokens) if (nowMs >= token.endsMs) this.#tokens.delete(text);
    // A hundredth at once, or each further login would sweep the full table.
    if (isFull) this.#evict(this.#tokens.size + 1 - Math.ceil(0.99 * tokensMax));
  }

  #evict(count: number): void {
    const held = new Map<string, number>();
    for (const { identity } of this.#tokens.values()) held.set(identity.user, (held.get(identity.user) ?? 0) + 1);
    // The highest number of tokens for each user that frees enough.
    let level = 0;
    let sum = 0;
    for (const [place, tokens] of [...held.values()].sort((a, b) => b - a).entries()) {
      sum += tokens;
      level = Math.max(level, Math.floor((sum - count) / (place + 1)));
    }
    const keptMax = this.#tokens.size - count;
    for (const [text, { identity }] of this.#tokens) {
      if (this.#tokens.size <= keptMax) return;
      const tokens = held.get(identity.user) ?? 0;
      if (tokens <= level) continue;
      held.set(identity.user, tokens - 1);
      this.#tokens.delete(text);
    }
  }
}

const nonceLetters = 16;
const letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";

/**
 * The secret part of a simple token: whoever knows it speaks for the user.
 * @param random has to be a source that nobody can predict.
 */
export function makeNonce(random: Pick<Random, "integer">): string {
  let nonce = "";
  for (let i = 0; i < nonceLetters; i++) nonce += letters[random.integer(0, letters.length - 1)];
  return nonce;
}
