import { prefix, type Span } from "@quorate/client";
import { prefixEnd } from "@quorate/common/internal";
import { argumentBytes } from "../../cli/argument-bytes.js";
import type { CommandContext } from "../../cli/command.js";
import type { FlagTable } from "../../cli/flag-table.js";
import type { WireRange } from "../key-range.js";
import { badArguments } from "../message-forms.js";
import { NamespaceKeys } from "./namespace/namespace-keys.js";

export const selectionFlags = {
  "etcd-prefix": { kind: "string", default: "/registry", help: "the API server's --etcd-prefix, for --namespace" },
  namespace: { kind: "string", help: "instead of keys: a Kubernetes namespace and its objects, without Events" },
  prefix: { kind: "bool", help: "all keys that begin with <key>; several can be given" },
} as const satisfies FlagTable;

/** One key or prefix. */
export type SelectedRange = {
  readonly range: WireRange;
  /** The same keys, in the form that the client's `watch` takes. */
  readonly target: Uint8Array | Span<Uint8Array>;
};

/** The keys whose history a command reads. */
export type KeySelection = {
  /** In key order, without overlaps. */
  readonly ranges: readonly [SelectedRange, ...SelectedRange[]];
  /** Contains all of `ranges`. A user may lack the permission to read it, so it is only for local databases. */
  readonly cover: WireRange;
  /** If it is set, only some of the keys in `ranges` are selected. */
  readonly namespace?: NamespaceKeys;
  /** @param key its bytes as Latin-1. */
  includes(key: string): boolean;
};

/** @throws CommandFailure, exit code 128, unless the command line has a key, prefixes or a namespace. */
export function parseKeySelection(command: string, context: CommandContext<typeof selectionFlags>): KeySelection {
  const { args, flags } = context;
  if (context.isGiven("namespace")) {
    if (args.length > 0 || flags.prefix) throw badArguments("--namespace cannot be combined with a key or --prefix");
    const namespace = new NamespaceKeys(flags.namespace, argumentBytes(flags["etcd-prefix"]));
    return { ...selectPrefixes([namespace.root]), namespace, includes: (key) => namespace.includes(key) };
  }
  if (context.isGiven("etcd-prefix")) throw badArguments("--etcd-prefix needs --namespace");
  if (args.length === 0 || (args.length > 1 && !flags.prefix)) {
    throw badArguments(`${command} command needs one key, one or more prefixes with --prefix, or --namespace`);
  }
  // An unset shell variable must not select all keys.
  if (args.length > 1 && args.includes("")) throw badArguments("one of the prefixes is empty");
  const keys = args.map((key) => Buffer.from(argumentBytes(key)).toString("latin1"));
  return flags.prefix ? selectPrefixes(keys) : selectKey(keys[0] as string);
}

/** @param name the key's bytes as Latin-1. */
export function selectKey(name: string): KeySelection {
  const key = Buffer.from(name, "latin1");
  const range = { key, rangeEnd: new Uint8Array() };
  return { ranges: [{ range, target: key }], cover: range, includes: (other) => other === name };
}

/** @param prefixes at least one, each with its bytes as Latin-1. */
export function selectPrefixes(prefixes: readonly string[]): KeySelection {
  const outermost: string[] = [];
  for (const one of prefixes.toSorted()) if (!outermost.some((outer) => one.startsWith(outer))) outermost.push(one);
  const ranges = outermost.map((one): SelectedRange => {
    const bytes = Buffer.from(one, "latin1");
    return { range: prefixRange(bytes), target: prefix(bytes) };
  });
  const [first, ...rest] = ranges as [SelectedRange, ...SelectedRange[]];
  return {
    ranges: [first, ...rest],
    cover: { key: first.range.key, rangeEnd: (rest.at(-1) ?? first).range.rangeEnd },
    includes: (key) => outermost.some((one) => key.startsWith(one)),
  };
}

/** The empty prefix begins at the smallest key, which is one zero byte. */
function prefixRange(bytes: Uint8Array): WireRange {
  return { key: bytes.length === 0 ? Uint8Array.of(0) : bytes, rangeEnd: prefixEnd(bytes) };
}
