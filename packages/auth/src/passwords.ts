import { hash, hashSync, verify } from "@node-rs/bcrypt";
import { checkInteger, checkType } from "@quorate/common";
import { checkNumber } from "@quorate/common/internal";
import { AuthError, type AuthFault } from "./auth-error.js";

export type PasswordsOptions = Readonly<{
  /** The cost of new hashes, 4 to 31; each step doubles the time. Default 10. */
  cost: number;
  /** The number of concurrent bcrypt operations. Each occupies one CPU. Default 1. */
  atOnceMax: number;
  /** The number of operations that may be queued. Further logins are rejected. Default 10_000. */
  waitingMax: number;
}>;

const defaults: PasswordsOptions = { cost: 10, atOnceMax: 1, waitingMax: 10_000 };
const passwordBytesMax = 72;

/** Rejects a new password that exceeds 72 bytes, because bcrypt would ignore the rest. */
export function findPasswordError(password: string): AuthFault | undefined {
  const bytes = Buffer.byteLength(password);
  if (bytes <= passwordBytesMax) return undefined;
  return { code: "auth/password-too-long", bytes, bytesMax: passwordBytesMax };
}

/**
 * Hashes a password synchronously, which takes about 100 ms. The same password and salt always give the same hash.
 * @param salt 16 bytes that are unique to this password. They are visible in the hash, so do not derive them from the
 * password.
 */
export function hashPasswordSync(password: string, salt: Uint8Array): string {
  return hashSync(password, { salt, cost: defaults.cost });
}

/**
 * Hashes and verifies passwords with bcrypt on Node's thread pool. Concurrency is limited, so that a burst of logins
 * does not slow down other requests. A password is kept only until its operation ends.
 */
export class Passwords {
  readonly #options: PasswordsOptions;
  /** The queued operations of each client. Clients are served round-robin, in the order of this map. */
  readonly #waiting = new Map<string, (() => void)[]>();
  #waitingCount = 0;
  /** Comparisons under way, by hash and password. */
  readonly #comparing = new Map<string, Promise<boolean>>();
  #runningCount = 0;

  constructor(options: Partial<PasswordsOptions> = {}) {
    this.#options = { ...defaults, ...options };
    checkInteger(this.#options.cost, "options.cost");
    checkNumber(this.#options.atOnceMax, "options.atOnceMax", 1);
    checkNumber(this.#options.waitingMax, "options.waitingMax");
  }

  /** @throws AuthError "auth/password-too-long", "auth/too-many-logins", "auth/bcrypt-failed". */
  async hash(password: string): Promise<string> {
    checkType(password, "password", "string");
    const fault = findPasswordError(password);
    if (fault !== undefined) throw new AuthError(fault);
    return this.#runWhenSlotFree(() => hash(password, { cost: this.#options.cost }));
  }

  /**
   * True if the password matches the hash. Concurrent calls with the same password and hash share one comparison.
   * @param client waiting comparisons alternate between clients, so that one with many does not hold up the others.
   * @throws AuthError "auth/too-many-logins", "auth/bcrypt-failed".
   */
  async matches(password: string, passwordHash: string, client = ""): Promise<boolean> {
    checkType(password, "password", "string");
    checkType(passwordHash, "passwordHash", "string");
    const key = `${passwordHash} ${password}`;
    const same = this.#comparing.get(key);
    if (same !== undefined) return same;
    const comparing = this.#runWhenSlotFree(() => verify(password, passwordHash), client);
    this.#comparing.set(key, comparing);
    try {
      return await comparing;
    } finally {
      this.#comparing.delete(key);
    }
  }

  async #runWhenSlotFree<T>(work: () => Promise<T>, client = ""): Promise<T> {
    const { atOnceMax: concurrencyMax, waitingMax } = this.#options;
    if (this.#runningCount >= concurrencyMax) {
      if (this.#waitingCount >= waitingMax) throw new AuthError({ code: "auth/too-many-logins" });
      const queue = this.#waiting.getOrInsertComputed(client, () => []);
      this.#waitingCount++;
      await new Promise<void>((run) => queue.push(run));
    } else this.#runningCount++;
    try {
      return await work();
    } catch (cause) {
      throw new AuthError({ code: "auth/bcrypt-failed" }, { cause });
    } finally {
      const next = this.#takeNext();
      if (next === undefined) this.#runningCount--;
      else next();
    }
  }

  /**
   * Dequeues the next operation, and moves its client to the end of the round. @returns the function that starts it.
   */
  #takeNext(): (() => void) | undefined {
    const [first] = this.#waiting;
    if (first === undefined) return undefined;
    const [client, queue] = first;
    this.#waiting.delete(client);
    if (queue.length > 1) this.#waiting.set(client, queue);
    this.#waitingCount--;
    return queue.shift();
  }
}
