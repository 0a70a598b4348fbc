import { invalidArgument } from "@quorate/common/internal";

/**
 * `JSON.stringify` that refuses an object whose content it would replace with `{}`, such as a `Map` or a promise.
 * @param name of the value, for the error.
 */
export function toJsonText(value: unknown, name: string): string {
  const text = JSON.stringify(value) ?? invalidArgument(name, "a JSON value", value);
  // A replacer is several times slower, and most texts need none.
  if (!text.includes("{}")) return text;
  return JSON.stringify(value, (key, part: unknown) =>
    isOpaque(part) ? invalidArgument(key === "" ? name : `"${key}" in ${name}`, "a JSON value", part) : part,
  );
}

function isOpaque(value: unknown): boolean {
  if (typeof value !== "object" || value === null || Array.isArray(value) || ArrayBuffer.isView(value)) return false;
  return Object.prototype.toString.call(value) !== "[object Object]" && JSON.stringify(value) === "{}";
}
