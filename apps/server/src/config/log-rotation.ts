import type { LogRotation } from "@quorate/telemetry/internal";

const megabyte = 1024 * 1024;
const defaultMegabytes = 100;

/** The keys of `--log-rotation-config-json`, with the types that Go knows them by. */
const types = { maxsize: "int", maxage: "int", maxbackups: "int", localtime: "bool", compress: "bool" } as const;

type Key = keyof typeof types;

/** Reads `--log-rotation-config-json`. @returns the reason when it cannot be read, in etcd's words. */
export function parseLogRotation(text: string): LogRotation | string {
  let json: unknown;
  try {
    json = JSON.parse(text);
  } catch (error) {
    return `improperly formatted log rotation config: ${syntaxReason(error)}`;
  }
  if (typeof json !== "object" || Array.isArray(json)) {
    return wrongType(json, "Go value of type embed.logRotationConfig");
  }
  const found = new Map<string, unknown>();
  for (const [name, value] of Object.entries(json ?? {})) {
    const key = name.toLowerCase();
    if (!Object.hasOwn(types, key) || value === null) continue;
    const type = types[key as Key];
    const hasRightType = type === "bool" ? typeof value === "boolean" : Number.isSafeInteger(value);
    if (!hasRightType) return wrongType(value, `Go struct field logRotationConfig.Logger.${key} of type ${type}`);
    if (typeof value === "number" && value < 0) return `invalid log rotation config: ${key} must not be negative`;
    found.set(key, value);
  }
  const number = (key: Key): number => Number(found.get(key) ?? 0);
  return {
    bytesMax: (number("maxsize") || defaultMegabytes) * megabyte,
    daysMax: number("maxage"),
    filesMax: number("maxbackups"),
    isLocalTime: found.get("localtime") === true,
    isCompressed: found.get("compress") === true,
  };
}

function wrongType(json: unknown, location: string): string {
  const isNonInteger = typeof json === "number" && location.endsWith("of type int");
  const type = Array.isArray(json) ? "array" : typeof json === "boolean" ? "bool" : typeof json;
  return `invalid log rotation config: json: cannot unmarshal ${isNonInteger ? `number ${json}` : type} into ${location}`;
}

function syntaxReason(error: unknown): string {
  const { message } = error as Error;
  const character = /^Unexpected token (?:'(.)'|(.))/su.exec(message)?.slice(1).find(Boolean);
  return character === undefined
    ? "unexpected end of JSON input"
    : `invalid character '${character}' looking for beginning of value`;
}
