import { describe, expect, it } from "vitest";
import {
  formatGoBytes,
  formatGoDuration,
  formatGoFixed,
  type GoIntegerType,
  type GoParsed,
  parseGoBool,
  parseGoDuration,
  parseGoInteger,
  quoteGoBytes,
  quoteGoText,
} from "../src/go-text.js";

const hour = 3_600_000;
const outcome = <Value>(parsed: GoParsed<Value>) => (parsed.kind === "value" ? parsed.value : parsed.reason);

describe("parseGoInteger", () => {
  const good: [string, GoIntegerType, 10 | 16 | "any", bigint][] = [
    ["9223372036854775807", "int64", 10, 2n ** 63n - 1n],
    ["-9223372036854775808", "int64", 10, -(2n ** 63n)],
    ["+7", "int64", 10, 7n],
    ["007", "int64", 10, 7n],
    ["694d81417acd4754", "int64", 16, 0x694d81417acd4754n],
    ["-1", "int64", 16, -1n],
    ["ffffffffffffffff", "uint64", 16, 2n ** 64n - 1n],
    ["0x10", "int64", "any", 16n],
    ["0X_1f", "int64", "any", 31n],
    ["010", "int64", "any", 8n],
    ["0", "uint32", "any", 0n],
    ["0b11", "int64", "any", 3n],
    ["1_000", "int64", "any", 1000n],
  ];
  for (const [text, type, base, value] of good) {
    it(`reads ${text} (${type}, ${base})`, () => expect(outcome(parseGoInteger(text, type, base))).toBe(value));
  }

  const bad: [string, GoIntegerType, 10 | 16 | "any", string][] = [
    ["", "int64", 10, 'strconv.ParseInt: parsing "": invalid syntax'],
    ["-", "int64", 10, 'strconv.ParseInt: parsing "-": invalid syntax'],
    ["1_000", "int64", 10, 'strconv.ParseInt: parsing "1_000": invalid syntax'],
    ["0x10", "int64", 16, 'strconv.ParseInt: parsing "0x10": invalid syntax'],
    ["1e3", "int64", "any", 'strconv.ParseInt: parsing "1e3": invalid syntax'],
    ["08", "int64", "any", 'strconv.ParseInt: parsing "08": invalid syntax'],
    ["1__0", "int64", "any", 'strconv.ParseInt: parsing "1__0": invalid syntax'],
    ["9223372036854775808", "int64", 10, 'strconv.ParseInt: parsing "9223372036854775808": value out of range'],
    ["-1", "uint64", 16, 'strconv.ParseUint: parsing "-1": invalid syntax'],
    ["4294967296", "uint32", "any", 'strconv.ParseUint: parsing "4294967296": value out of range'],
  ];
  for (const [text, type, base, reason] of bad) {
    it(`refuses "${text}" (${type}, ${base})`, () => expect(outcome(parseGoInteger(text, type, base))).toBe(reason));
  }
});

describe("parseGoBool", () => {
  it("knows Go's words only", () => {
    expect(["1", "t", "True"].map((word) => outcome(parseGoBool(word)))).toEqual([true, true, true]);
    expect(["0", "F", "false"].map((word) => outcome(parseGoBool(word)))).toEqual([false, false, false]);
    expect(outcome(parseGoBool("yes"))).toBe('strconv.ParseBool: parsing "yes": invalid syntax');
  });
});

describe("durations", () => {
  const durations: [string, number, string][] = [
    ["0", 0, "0s"],
    ["5s", 5_000, "5s"],
    ["1m30s", 90_000, "1m30s"],
    ["60s", 60_000, "1m0s"],
    ["1.5h", 1.5 * hour, "1h30m0s"],
    ["2h45m", 2.75 * hour, "2h45m0s"],
    ["1000h", 1000 * hour, "1000h0m0s"],
    ["2562047h47m16.854s", 9_223_372_036_854, "2562047h47m16.854s"],
    ["300ms", 300, "300ms"],
    ["-1s", -1_000, "-1s"],
    ["1.5ms", 1.5, "1.5ms"],
    ["20us", 0.02, "20µs"],
    ["5µs", 0.005, "5µs"],
    ["7ns", 7e-6, "7ns"],
    ["+.5s", 500, "500ms"],
    ["59.999999999s", 59_999.999999, "59.999999999s"],
  ];
  for (const [text, ms, shown] of durations) {
    it(`reads ${text} and writes ${shown}`, () => {
      expect(outcome(parseGoDuration(text))).toBeCloseTo(ms, 9);
      expect(formatGoDuration(ms)).toBe(shown);
    });
  }

  const bad: [string, string][] = [
    ["", 'time: invalid duration ""'],
    ["x", 'time: invalid duration "x"'],
    [".s", 'time: invalid duration ".s"'],
    ["5", 'time: missing unit in duration "5"'],
    ["1.", 'time: missing unit in duration "1."'],
    ["5s5", 'time: missing unit in duration "5s5"'],
    ["5d", 'time: unknown unit "d" in duration "5d"'],
    ["5é", 'time: unknown unit "\\xc3\\xa9" in duration "5\\xc3\\xa9"'],
    ["1constructor", 'time: unknown unit "constructor" in duration "1constructor"'],
    ["9999999h", 'time: invalid duration "9999999h"'],
  ];
  for (const [text, reason] of bad) it(`refuses "${text}"`, () => expect(outcome(parseGoDuration(text))).toBe(reason));
});

describe("formatGoBytes", () => {
  // 16384, 20480, 24576, 25000 and 2147483648 are sizes that etcd 3.7.1 was seen to print.
  const sizes: [number | bigint, string][] = [
    [0, "0 B"],
    [9, "9 B"],
    [10, "10 B"],
    [999, "999 B"],
    [1_000, "1.0 kB"],
    [5_000, "5.0 kB"],
    [9_950, "10 kB"],
    [16_384, "16 kB"],
    [20_480, "20 kB"],
    [21_500, "22 kB"],
    [24_576, "25 kB"],
    [25_000, "25 kB"],
    [999_960, "1000 kB"],
    [1_000_000, "1.0 MB"],
    [1_000_000_000, "1.0 GB"],
    [2_147_483_648n, "2.1 GB"],
    [2n ** 63n, "9.2 EB"],
  ];
  for (const [bytes, text] of sizes) it(`writes ${bytes} as ${text}`, () => expect(formatGoBytes(bytes)).toBe(text));
});

describe("formatGoFixed", () => {
  const numbers: [number, number, string][] = [
    [0.125, 2, "0.12"],
    [0.375, 2, "0.38"],
    [-0.125, 2, "-0.12"],
    [2.5, 0, "2"],
    [3.5, 0, "4"],
    [1.005, 2, "1.00"],
    [64.3, 2, "64.30"],
  ];
  for (const [value, decimals, text] of numbers) {
    it(`writes ${value} with ${decimals} decimals as ${text}`, () => {
      expect(formatGoFixed(value, decimals)).toBe(text);
    });
  }
});

describe("quotes", () => {
  it("escape what cannot be printed", () => {
    expect(quoteGoText('a"b\\c\n\t\u0000é\u200b日\u{1f600}\u{e0001}')).toBe(
      '"a\\"b\\\\c\\n\\t\\x00é\\u200b日\u{1f600}\\U000e0001"',
    );
  });

  it("show bytes that are not UTF-8 one by one", () => {
    expect(quoteGoBytes(Uint8Array.of(0x61, 0xff, 0xc3, 0xa9, 0xc3))).toBe('"a\\xffé\\xc3"');
    expect(quoteGoBytes(Uint8Array.of(0xf0, 0xef, 0xbf, 0xbd, 0xef, 0xbf))).toBe('"\\xf0\ufffd\\xef\\xbf"');
  });
});
