import { hash, hashSync, verify } from "@node-rs/bcrypt";
import { checkInteger, checkNumber, checkType } from "@quorate/common";
import { AuthError, type AuthFault } from "./auth-error.js";

export type PasswordsOptions = Readonly<{
  /** The cost of new hashes, 4 to 31; each step doubles the time. Default 10. */
  cost: number;
  /** Passwords that are worked on at the same time; each takes a processor for itself. Default 1. */
  atOnceMax: number;
  /** Passwords that may wait for that. Beyond it logins are refused. Default 10_000. */
  waitingMax: number;
}>;

const defaults: PasswordsOptions = { cost: 10, atOnceMax: 1, waitingMax: 10_000 };
const passwordBytesMax = 72;

/** What is wrong with a new password: bcrypt would not look at the end of a long one. */
export function findPasswordFault(password: string): AuthFault | undefined {
  const bytes = Buffer.byteLength(password);
  if (bytes <= passwordBytesMax) return undefined;
  return { code: "auth/password-too-long", bytes, bytesMax: passwordBytesMax };
}

/**
 * Hashes a password here and now, which takes a tenth of a second, and always to the same text.
 * @param salt 16 bytes that no other password has. They must not be made from the password: they can be read in the hash.
 */
export function hashAtOnce(password: string, salt: Uint8Array): string {
  return hashSync(password, { salt, cost: defaults.cost });
}

/**
 * Hashes and compares passwords with bcrypt, in threads of the runtime and a few at a time, so that a crowd that logs in at once slows nobody
 * down who works. No password is kept longer than its turn takes.
 */
export class Passwords {
  readonly #options: PasswordsOptions;
  /** By client, the next one first. */
  readonly #waiting = new Map<string, (() => void)[]>();
  #waitingCount = 0;
  /** Comparisons under way, by hash and password. */
  readonly #comparing = new Map<string, Promise<boolean>>();
  #working = 0;

  constructor(options: Partial<PasswordsOptions> = {}) {
    this.#options = { ...defaults, ...options };
    checkInteger(this.#options.cost, "options.cost");
    checkNumber(this.#options.atOnceMax, "options.atOnceMax", 1);
    checkNumber(this.#options.waitingMax, "options.waitingMax");
  }

  /** @throws AuthError "auth/password-too-long", "auth/too-many-logins", "auth/bcrypt-failed". */
  async hash(password: string): Promise<string> {
    checkType(password, "password", "string");
    const fault = findPasswordFault(password);
    if (fault !== undefined) throw new AuthError(fault);
    return this.#inTurn(() => hash(password, { cost: this.#options.cost }));
  }

  /**
   * True when the hash was made of this password. Clients that come back together with the same password are answered by one comparison.
   * @param client waiting comparisons alternate between clients, so that one with many does not hold up the others.
   * @throws AuthError "auth/too-many-logins", "auth/bcrypt-failed".
   */
  async matches(password: string, passwordHash: string, client = ""): Promise<boolean> {
    checkType(password, "password", "string");
    checkType(passwordHash, "passwordHash", "string");
    const key = `${passwordHash} ${password}`;
    const same = this.#comparing.get(key);
    if (same !== undefined) return same;
    const comparing = this.#inTurn(() => verify(password, passwordHash), client);
    this.#comparing.set(key, comparing);
    try {
      return await comparing;
    } finally {
      this.#comparing.delete(key);
    }
  }

  async #inTurn<T>(work: () => Promise<T>, client = ""): Promise<T> {
    const { atOnceMax, waitingMax } = this.#options;
    if (this.#working >= atOnceMax) {
      if (this.#waitingCount >= waitingMax) throw new AuthError({ code: "auth/too-many-logins" });
      const queue = this.#waiting.get(client) ?? [];
      this.#waiting.set(client, queue);
      this.#waitingCount++;
      await new Promise<void>((run) => queue.push(run));
    } else this.#working++;
    try {
      return await work();
    } catch (cause) {
      throw new AuthError({ code: "auth/bcrypt-failed" }, { cause });
    } finally {
      const next = this.#takeNext();
      if (next === undefined) this.#working--;
      else next();
    }
  }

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
