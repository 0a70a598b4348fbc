// Run-time checks of arguments, for callers that no compiler has checked. A value of the wrong type
// causes a TypeError, and a number out of range a RangeError. Messages never quote strings or bytes,
// which may be secret.
import { withCode } from "./coded-error.js";

/** Throws the TypeError for an argument that is not `expected`, such as "a string". */
export function invalidArgument(name: string, expected: string, value: unknown): never {
  throw withCode("argument/invalid", new TypeError(`${name} must be ${expected}, but is ${describe(value)}`));
}

/** True for a Uint8Array or Buffer, including one from another realm, as under Jest. */
export function isBytes(value: unknown): value is Uint8Array {
  if (value instanceof Uint8Array) return true;
  return ArrayBuffer.isView(value) && (value as Uint8Array)[Symbol.toStringTag] === "Uint8Array";
}

/** Requires a Uint8Array or Buffer. */
export function checkBytes(value: unknown, name: string): void {
  if (!isBytes(value)) invalidArgument(name, "a Uint8Array", value);
}

/** Requires a value of the given `typeof`. Neither null nor an array counts as an object. */
export function checkType(
  value: unknown,
  name: string,
  type: "string" | "boolean" | "bigint" | "function" | "object",
): void {
  if (typeof value === type && value !== null && !Array.isArray(value)) return;
  invalidArgument(name, type === "object" ? "an object" : `a ${type}`, value);
}

/** Requires an array. */
export function checkArray(value: unknown, name: string): void {
  if (!Array.isArray(value)) invalidArgument(name, "an array", value);
}

/** Requires a string that is not empty. */
export function checkPath(value: unknown, name: string): void {
  if (typeof value !== "string" || value === "") invalidArgument(name, "a path", value);
}

/** Requires a safe integer of at least `min`. */
export function checkInteger(value: unknown, name: string, min = Number.MIN_SAFE_INTEGER): void {
  if (typeof value !== "number") invalidArgument(name, "an integer", value);
  if (!Number.isSafeInteger(value))
    throw withCode("argument/out-of-range", new RangeError(`${name} must be an integer, but is ${value}`));
  checkNumber(value, name, min);
}

/** Requires a number of at least `min`. Infinity is allowed, and NaN is not. */
export function checkNumber(value: unknown, name: string, min = 0): void {
  if (typeof value !== "number") invalidArgument(name, "a number", value);
  if (!(value >= min))
    throw withCode("argument/out-of-range", new RangeError(`${name} must be at least ${min}, but is ${value}`));
}

/** Requires one of the listed values. */
export function checkOneOf(value: unknown, name: string, allowed: readonly (string | number)[]): void {
  if (allowed.includes(value as string)) return;
  throw withCode(
    "argument/invalid",
    new TypeError(`${name} must be one of ${allowed.map((one) => JSON.stringify(one)).join(", ")}`),
  );
}

/** Requires an object whose listed properties are absent, booleans, or numbers of at least the given minimum. */
export function checkOptions<Options extends object>(
  options: Options,
  name: string,
  rules: { readonly [Key in keyof Options]?: "boolean" | number },
): void {
  checkType(options, name, "object");
  for (const key in rules) {
    const [value, rule] = [options[key], rules[key]];
    if (value === undefined) continue;
    if (rule === "boolean") checkType(value, `${name}.${key}`, "boolean");
    else checkNumber(value, `${name}.${key}`, rule as number);
  }
}

/** Requires an object with only these properties, because a misspelled option would be ignored. */
export function checkOptionNames(options: object, names: readonly string[]): void {
  checkType(options, "options", "object");
  for (const name of Object.keys(options)) checkOneOf(name, `the name of the option "${name}"`, names);
}

/**
 * Encodes a string as UTF-8, and returns bytes as they are.
 * @throws TypeError for any other value, and for a string with a lone surrogate, which UTF-8 cannot hold.
 */
export function toBytes(value: string | Uint8Array, name: string): Uint8Array {
  if (isBytes(value)) return value;
  if (typeof value !== "string") invalidArgument(name, "a string or a Uint8Array", value);
  if (!value.isWellFormed())
    throw withCode("argument/invalid", new TypeError(`${name} has a lone surrogate, which UTF-8 cannot encode`));
  return Buffer.from(value);
}

function describe(value: unknown): string {
  if (value === undefined || value === null) return String(value);
  if (value === "") return "an empty string";
  if (typeof value === "number" || typeof value === "boolean") return `the ${typeof value} ${value}`;
  if (typeof value !== "object") return `a ${typeof value}`;
  if (Array.isArray(value)) return "an array";
  const className = Object.getPrototypeOf(value)?.constructor?.name ?? "Object";
  return className === "Object" ? "an object" : `an instance of ${className}`;
}
