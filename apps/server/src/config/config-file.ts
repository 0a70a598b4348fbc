import { readSavedText } from "@quorate/common";
import type { GivenSettings } from "./parse-flags.js";
import { type AcceptedName, acceptedNames, syntaxOf } from "./former-settings.js";
import { readPlainValue } from "./plain-value.js";
import { readYaml } from "./read-yaml.js";
import { findSwallowedSecret, hidden } from "./secrets.js";

/** Reads a whole file. @throws the system's error, with its `code`. */
export type ReadFile = (path: string) => Uint8Array;

/**
 * A parsed file, or its error. As in etcd, "plain" goes to stderr unformatted, "invalid" is logged, and "panic" exits
 * with 2.
 */
export type ParsedFile =
  | { kind: "file"; given: GivenSettings; unknownKeys: readonly string[]; isEmpty: boolean }
  | { kind: "invalid"; error: string }
  | { kind: "plain"; text: string }
  | { kind: "panic"; text: string };

/** Settings that etcd keeps in another struct while it reads a file, which its messages name. */
const configJsonSettings: ReadonlySet<AcceptedName> = new Set<AcceptedName>([
  "listen-peer-urls",
  "listen-client-urls",
  "listen-client-http-urls",
  "initial-advertise-peer-urls",
  "advertise-client-urls",
  "cors",
  "host-whitelist",
  "feature-gates",
]);

/**
 * Reads a YAML or JSON configuration file. Unknown keys are reported but not fatal, and the last of two equal keys
 * wins.
 */
export function parseConfigFile(path: string, readFile: ReadFile): ParsedFile {
  let bytes: Uint8Array;
  try {
    bytes = readFile(path);
  } catch (error) {
    return { kind: "invalid", error: fileError(path, error) };
  }
  const saved = readSavedText(bytes);
  const document = saved.kind === "unreadable" ? saved.reason : readYaml(saved.text);
  if (typeof document === "string")
    return { kind: "invalid", error: `error converting YAML to JSON: yaml: ${document}` };
  const { typed, written } = document;
  if (typeOf(typed) !== "object") return wrongType(typeOf(typed), "Go value of type embed.configYAML");
  return readSettings(typed as Readonly<Record<string, unknown>>, written);
}

/** @param writtenRoot the same document with each scalar as its original text, for values of an unexpected type. */
function readSettings(root: Readonly<Record<string, unknown>>, writtenRoot: unknown): ParsedFile {
  const given = new Map<AcceptedName, unknown>();
  const urlErrors: string[] = [];
  for (const name of acceptedNames) {
    const setting = syntaxOf(name);
    const { file, fileKey } = setting;
    if (fileKey === "") continue;
    const key = fileKey ?? name;
    const found = at(root, key.split("."));
    if (found.kind === "absent") continue;
    if (found.kind === "wrong")
      return wrongType(typeOf(found.json), `${fieldOf(name, found.key)} of type ${structOf(found.key)}`);
    const secret = findSwallowedSecret(
      name,
      [found.json]
        .flat()
        .filter((one) => typeof one === "string")
        .join(),
    );
    if (secret !== undefined) return { kind: "invalid", error: `${key}: ${secret.reason}` };
    let parsed = file.read(found.json);
    if (parsed === undefined) {
      // Templates write an empty string for an unset value.
      if (found.json === "") continue;
      const written = at(writtenRoot, key.split("."));
      const plain = written.kind === "found" ? readPlainValue(setting, written.json) : undefined;
      // For a list, report the error in its element. Any other value is rejected for its type.
      if (plain?.kind === "value" || file.parts !== undefined) parsed = plain;
    }
    if (parsed === undefined) return wrongValue(found.json, fieldOf(name, key), file.type);
    if (parsed.kind === "value") given.set(name, parsed.value);
    else if (file.isUrls === true) urlErrors.push(`unexpected error setting up ${urlsTitle(name)}: ${parsed.reason}\n`);
    else if (name === "cors") return { kind: "panic", text: `new UniqueURLs should never fail: ${parsed.reason}` };
    else return { kind: "invalid", error: parsed.reason };
  }
  const [syntaxError] = urlErrors;
  if (syntaxError !== undefined) return { kind: "plain", text: syntaxError };
  return { kind: "file", given, unknownKeys: unknownKeys(root, ""), isEmpty: Object.keys(root).length === 0 };
}

/** The keys of all settings that a file can have, with dots between nested ones. */
export const knownKeys: readonly string[] = acceptedNames.map((name) => syntaxOf(name).fileKey ?? name).filter(Boolean);

/** Keys that no setting is read from, with dots between nested ones. */
function unknownKeys(object: Readonly<Record<string, unknown>>, parent: string): readonly string[] {
  return Object.entries(object).flatMap(([name, value]) => {
    const key = `${parent}${name.toLowerCase()}`;
    // A dot in a key does not nest it.
    const isKnown = !name.includes(".") && knownKeys.some((known) => known === key || known.startsWith(`${key}.`));
    // Without a space after its colon, a value is a part of the key.
    if (!isKnown) return [parent + name.replace(/([:=]|(?<=password|token)\s).+/is, `$1${hidden}`)];
    if (knownKeys.includes(key)) return [];
    return typeOf(value) === "object" && value !== null
      ? unknownKeys(value as Readonly<Record<string, unknown>>, `${key}.`)
      : [];
  });
}

/** The result of looking up a nested key. "wrong" means that the value at `key`, one of its parents, is no object. */
type Found = { kind: "absent" } | { kind: "found"; json: unknown } | { kind: "wrong"; json: unknown; key: string };

/** Looks up a nested key, case-insensitively as in etcd. An empty value means the default. */
function at(root: unknown, keys: readonly string[]): Found {
  let json = root;
  for (const [depth, key] of keys.entries()) {
    if (typeOf(json) !== "object") return { kind: "wrong", json, key: keys.slice(0, depth).join(".") };
    json = memberOf(json as Readonly<Record<string, unknown>>, key);
    if (json === undefined || json === null) return { kind: "absent" };
  }
  return { kind: "found", json };
}

/** If a key appears in several spellings, the last in sort order wins, which is the lowercase one if present. */
function memberOf(object: Readonly<Record<string, unknown>>, key: string): unknown {
  if (Object.hasOwn(object, key)) return object[key];
  const spelling = Object.keys(object)
    .filter((name) => name.toLowerCase() === key)
    .sort()
    .at(-1);
  return spelling === undefined ? undefined : object[spelling];
}

function wrongType(found: string, location: string): ParsedFile {
  const reason = `json: cannot unmarshal ${found} into ${location}`;
  return { kind: "invalid", error: `error unmarshaling JSON: while decoding JSON: ${reason}` };
}

/**
 * Go's error for a value of the wrong type. For a list it names the wrong element, and for a number that does not fit,
 * its value.
 */
function wrongValue(json: unknown, field: string, type: string): ParsedFile {
  if (type === "[]string" && Array.isArray(json)) {
    const wrong: unknown = json.find((element) => typeof element !== "string");
    return wrongType(typeOf(wrong), `${field} of type string`);
  }
  const isNumeric = /^u?int|^time\.Duration$/.test(type);
  return wrongType(typeof json === "number" && isNumeric ? `number ${json}` : typeOf(json), `${field} of type ${type}`);
}

/** The structures of etcd that hold nested keys, as its messages call them. The first that fits counts. */
const structures: readonly (readonly [prefix: string, structure: string])[] = [
  ["client-transport-security.", "securityConfig.configJSON"],
  ["peer-transport-security.", "securityConfig.configJSON"],
  ["socket-options.", "SocketOpts.Config"],
  ["discovery-config.client.secure.", "SecureConfig.Config"],
  ["discovery-config.client.auth.", "AuthConfig.Config"],
  ["discovery-config.client.", "ConfigSpec.Config"],
  ["discovery-config.", "DiscoveryConfig.Config"],
];

function fieldOf(name: AcceptedName, key: string): string {
  const outer = configJsonSettings.has(name) ? "configYAML.configJSON" : "configYAML.Config";
  const structure = structures.find(([prefix]) => key.startsWith(prefix))?.[1] ?? outer;
  return `Go struct field ${structure}.${key}`;
}

function structOf(key: string): string {
  if (key.endsWith("transport-security")) return "embed.securityConfig";
  return key.startsWith("socket-options") ? "transport.SocketOpts" : "v3discovery.DiscoveryConfig";
}

/** etcd's message mistakenly says "advertise-peer-urls" for the client URLs, and this reproduces it. */
function urlsTitle(name: AcceptedName): string {
  return name === "advertise-client-urls" ? "advertise-peer-urls" : name;
}

function typeOf(json: unknown): string {
  if (Array.isArray(json)) return "array";
  if (typeof json === "boolean") return "bool";
  return typeof json;
}

const reasons: Readonly<Record<string, string>> = {
  ENOENT: "no such file or directory",
  EACCES: "permission denied",
  EISDIR: "is a directory",
  ENOTDIR: "not a directory",
};

/** What Go says when a file cannot be read. */
export function fileError(path: string, error: unknown): string {
  const code = (error as NodeJS.ErrnoException).code ?? String(error);
  return `${code === "EISDIR" ? "read" : "open"} ${path}: ${reasons[code] ?? code}`;
}
