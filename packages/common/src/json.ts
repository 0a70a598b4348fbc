// The JSON codec of all packages that store or send an application's values.
import { messageOf, parseJsonText, withCode } from "./coded-error.js";

export type JsonOptions = Readonly<{
  /**
   * Also accepts shared objects, null prototypes and hidden properties, which JSON loses. That is only for values that
   * the program rebuilds itself, or that it never changes.
   */
  ignoresStructure?: boolean;
}>;

const encoder = new TextEncoder();
const decoder = new TextDecoder("utf-8", { fatal: true });

/**
 * Encodes a value that `decodeJson` returns unchanged. The one exception is a property that is `undefined`: it is left
 * out, and so still reads as `undefined`.
 * @param name of the value, which begins the path in the error.
 * @throws TypeError "argument/invalid" for any other value.
 */
export function encodeJson(value: unknown, name: string, options: JsonOptions = {}): Uint8Array {
  const inspection = new Inspection(options);
  try {
    // This comes first, because it detects cycles.
    const text = JSON.stringify(value);
    const problem = inspection.findProblem(value);
    if (problem !== undefined) throw withCode("argument/invalid", new TypeError(`${name}${problem}`));
    return encoder.encode(inspection.hasNegativeZero ? JSON.stringify(value, keepNegativeZero) : text);
  } catch (cause) {
    throw withCode(
      "argument/invalid",
      new TypeError(`JSON cannot represent the ${name}: ${messageOf(cause)}`, { cause }),
    );
  }
}

/** Whether a mutable object occurs twice in the arrays and plain objects of a value, which no decoder can restore. */
export function hasSharedObject(value: unknown, seen = new Set<object>()): boolean {
  if (typeof value !== "object" || value === null) return false;
  if (seen.has(value)) return true;
  if (!Object.isFrozen(value)) seen.add(value);
  return findClassProblem(value) === undefined && Object.values(value).some((part) => hasSharedObject(part, seen));
}

/** @throws SyntaxError "json/malformed", or a TypeError for bytes that are not UTF-8. */
export function decodeJson(bytes: Uint8Array): unknown {
  return parseJsonText(decoder.decode(bytes));
}

/** `JSON.parse` reads -0, but `JSON.stringify` writes it as 0. */
function keepNegativeZero(_key: string, value: unknown): unknown {
  return Object.is(value, -0) ? (JSON as unknown as { rawJSON(text: string): unknown }).rawJSON("-0") : value;
}

/** One walk over a value without cycles. */
class Inspection {
  hasNegativeZero = false;
  /** The mutable objects that were met. Undefined if the structure is ignored. */
  readonly #seen: Set<object> | undefined;

  constructor({ ignoresStructure = false }: JsonOptions) {
    this.#seen = ignoresStructure ? undefined : new Set();
  }

  /** @returns the path of the first part that would change, and what is wrong with it. */
  findProblem(value: unknown): string | undefined {
    if (typeof value === "string" || typeof value === "boolean" || value === null) return undefined;
    if (typeof value === "number") {
      this.hasNegativeZero ||= Object.is(value, -0);
      return Number.isFinite(value) ? undefined : ` is ${value}`;
    }
    if (typeof value !== "object") return value === undefined ? " is undefined" : ` is a ${typeof value}`;
    return findClassProblem(value) ?? this.#findInContent(value) ?? this.#findInStructure(value);
  }

  #findInContent(value: object): string | undefined {
    if (Array.isArray(value)) {
      for (let index = 0; index < value.length; index += 1) {
        const problem = this.findProblem(value[index]);
        if (problem !== undefined) return `[${index}]${problem}`;
      }
      return undefined;
    }
    for (const [key, property] of Object.entries(value)) {
      const problem = property === undefined ? undefined : this.findProblem(property);
      if (problem !== undefined) return `.${key}${problem}`;
    }
    return undefined;
  }

  #findInStructure(value: object): string | undefined {
    if (this.#seen === undefined) return undefined;
    if (this.#seen.has(value)) return " occurs twice, and would become two objects; copy or freeze it";
    // Nothing can change a frozen object, so it behaves the same as its copies.
    if (!Object.isFrozen(value)) this.#seen.add(value);
    if (Object.getPrototypeOf(value) === null) return " has no prototype, and would get one; copy it with { ...value }";
    const keptCount = Array.isArray(value) ? value.length + 1 : Object.keys(value).length;
    if (Reflect.ownKeys(value).length === keptCount) return undefined;
    return Array.isArray(value) ? " is an array with named properties" : " has a symbol or a hidden property as a key";
  }
}

/** Prototypes are recognized by their shape, because they may come from another realm, as under Jest. */
function findClassProblem(value: object): string | undefined {
  const prototype: object | null = Object.getPrototypeOf(value);
  const isPlain = Array.isArray(value)
    ? Array.isArray(prototype)
    : prototype === null || (Object.getPrototypeOf(prototype) === null && Object.hasOwn(prototype, "isPrototypeOf"));
  if (!isPlain) return ` is an instance of ${prototype?.constructor?.name || "a class"}; convert it, or use a codec`;
  return typeof (value as { toJSON?: unknown }).toJSON === "function" ? " has a method toJSON" : undefined;
}
