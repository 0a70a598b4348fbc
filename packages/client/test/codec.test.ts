import { describe, expect, it } from "vitest";
import { bytes, json, prefixed, text } from "../src/index.js";

const utf8 = (value: string) => new TextEncoder().encode(value);

describe("text", () => {
  it("refuses bytes that are not UTF-8 instead of replacing them", () => {
    expect(() => text.decode(new Uint8Array([0x61, 0xff]))).toThrow(TypeError);
  });

  it("keeps a byte order mark", () => {
    expect(text.decode(text.encode("\ufeffa"))).toBe("\ufeffa");
  });
});

describe("bytes", () => {
  it("gives copies, so that a kept value does not keep its network buffer", () => {
    const buffer = new Uint8Array([1, 2, 3, 4]);
    const value = bytes.decode(buffer.subarray(1, 3));
    expect([...value]).toEqual([2, 3]);
    expect(value.buffer.byteLength).toBe(2);
  });
});

describe("json", () => {
  it("gives its errors a code", () => {
    expect(() => json().encode({ id: 1n })).toThrow(expect.objectContaining({ code: "client/bad-value" }));
    expect(() => json().decode(utf8("{"))).toThrow(
      expect.objectContaining({ name: "SyntaxError", code: "json/malformed" }),
    );
  });

  it("passes what was parsed through the check", () => {
    const onlyNumbers = json((value) => {
      if (typeof value !== "number") throw new TypeError("not a number");
      return value;
    });
    expect(onlyNumbers.decode(onlyNumbers.encode(7))).toBe(7);
    expect(() => onlyNumbers.decode(utf8('"7"'))).toThrow("not a number");
    expect(() => onlyNumbers.encode("7" as never)).toThrow("not a number");
  });

  it("accepts a value that its check rebuilds, and no other that JSON changes", () => {
    const dates = json((value) => new Date(value as string));
    expect(dates.decode(dates.encode(new Date(5)))).toEqual(new Date(5));
    expect(() => json((value) => value).encode(new Date(5))).toThrow("instance of Date");
    expect(() => json((value) => value).encode(Array(2).fill({}))).toThrow("occurs twice");
    expect(() => json(() => new Set()).encode(new Set([1]))).toThrow("instance of Set");
  });
});

describe("prefixed", () => {
  it("adds the prefix to keys and takes it away", () => {
    const users = prefixed("users/", text);
    expect(users.encode("ann")).toEqual(utf8("users/ann"));
    expect(users.decode(utf8("users/ann"))).toBe("ann");
  });

  it("refuses a key from elsewhere", () => {
    expect(() => prefixed("users/", text).decode(utf8("roles/a"))).toThrow(RangeError);
  });
});
