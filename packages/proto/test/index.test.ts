import { expect, it } from "vitest";
import * as entry from "../src/index.js";
import * as internal from "../src/internal.js";

const { codecOf, enums, messages } = entry;

/** Packages whose names are too general carry the package's name in front. */
const prefixed = new Set(["raftpb", "walpb", "snappb", "leasepb", "membershippb"]);

function exportedName(fullName: string): string {
  const parts = fullName.split(".");
  const packageLength = fullName.startsWith("grpc.health.v1.") ? 3 : 1;
  const local = parts.slice(packageLength).join("_");
  return prefixed.has(parts[0]!)
    ? [parts[0]!, local].map((one) => one[0]!.toUpperCase() + one.slice(1)).join("")
    : local;
}

/** Only Quorate's own messages may be internal. */
function exported(fullName: string): unknown {
  const exports: Readonly<Record<string, unknown>> = fullName.startsWith("quoratepb.")
    ? { ...internal, ...entry }
    : entry;
  return exports[exportedName(fullName)];
}

it.each([...messages.keys()])("exports the codec of %s", (name) => {
  expect(exported(name)).toBe(codecOf(name));
});

it.each([...enums.values()])("exports the values of $name", ({ name, values }) => {
  const expected = Object.fromEntries(values.map((one) => [one.name, one.number]));
  expect(exported(name)).toEqual(expected);
});

it("exports nothing else but what the README names", () => {
  const names = new Set([...messages.keys(), ...enums.keys()].map(exportedName));
  const others = Object.keys(entry).filter((name) => !names.has(name));
  expect(others.sort()).toEqual([
    "ProtoError",
    "Writer",
    "codecOf",
    "enums",
    "fromJson",
    "jsonCodecOf",
    "messages",
    "services",
    "toJson",
    "tooManyMessages",
  ]);
});
