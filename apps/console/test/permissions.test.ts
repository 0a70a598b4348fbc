import { type ByteString, toBase64 } from "@quorate/proto/internal/values";
import { describe, expect, it } from "vitest";
import { allKeys, type KeyRange, nextKey, rangeOfPrefix } from "../src/bytes/key-range.js";
import {
  allPermissions,
  firstPrefix,
  isPermitted,
  permissionOf,
  readableRanges,
  type PermissionSet,
} from "../src/member/permissions.js";

const bytes = (text: string) => text as ByteString;
const one = (key: string): KeyRange => ({ from: bytes(key), to: nextKey(bytes(key)) });
const wire = (permType: "READ" | "WRITE" | "READWRITE", key: string, end = "") =>
  permissionOf("dev", { permType, key: toBase64(bytes(key)), range_end: toBase64(bytes(end)) });

const permissions: PermissionSet = {
  isRoot: false,
  permissions: [
    wire("READ", "a/", "a0"),
    wire("READWRITE", "a0", "b"),
    wire("WRITE", "a/x"),
    wire("READ", "k"),
    wire("READ", "z", "\0"),
  ],
};

describe("may", () => {
  const requests: readonly (readonly ["read" | "write", KeyRange, boolean])[] = [
    ["read", one("a/1"), true],
    ["write", one("a/1"), false],
    ["write", one("a/x"), true],
    ["read", rangeOfPrefix(bytes("a/")), true],
    ["read", { from: bytes("a/"), to: bytes("b") }, true], // two ranges that touch
    ["read", { from: bytes("a/"), to: bytes("c") }, false],
    ["read", one("k"), true],
    ["read", rangeOfPrefix(bytes("k")), false],
    ["read", { from: bytes("zz"), to: bytes("\0") }, true],
    ["read", { from: bytes("y"), to: bytes("\0") }, false],
    ["read", allKeys, false],
  ];
  for (const [action, range, response] of requests) {
    it(`${response ? "lets" : "does not let"} the role ${action} ${JSON.stringify(range)}`, () => {
      expect(isPermitted(permissions, action, range)).toBe(response);
    });
  }

  it("lets root do everything", () => {
    expect(isPermitted(allPermissions, "write", allKeys)).toBe(true);
  });
});

describe("readableRanges", () => {
  it("joins what touches, and leaves out what can only be written", () => {
    expect(readableRanges(permissions)).toEqual([{ from: "a/", to: "b" }, one("k"), { from: "z", to: "\0" }]);
  });
});

describe("firstPrefix", () => {
  it("begins with what somebody may read", () => {
    const reader = (...permissions: PermissionSet["permissions"]) => firstPrefix({ isRoot: false, permissions });
    expect(firstPrefix(allPermissions)).toBe("");
    expect(reader()).toBe("");
    expect(reader(wire("READ", "b/", "b0"), wire("READ", "a/", "a0"))).toBe("a/");
    expect(reader(wire("READ", "\0", "\0"))).toBe("");
  });
});
