import { describe, expect, it } from "vitest";
import { parseBool, parseDuration, parseInt64, parseUint64, quoteText, ValueError } from "../../src/cli/go-values.js";

describe("values of flags and arguments", () => {
  it("are read as Go reads them", () => {
    expect(parseBool("T")).toBe(true);
    expect(parseInt64("-0x10", "any")).toBe(-16n);
    expect(parseUint64("ff", 16)).toBe(255n);
    expect(parseDuration("1m30s")).toBe(90_000);
  });

  it("are refused in Go's words", () => {
    expect(() => parseBool("yes")).toThrow(new ValueError('strconv.ParseBool: parsing "yes": invalid syntax'));
    expect(() => parseDuration("5")).toThrow(new ValueError('time: missing unit in duration "5"'));
  });

  it("are quoted with the bytes that were typed", () => {
    expect(quoteText("a\udcffb")).toBe('"a\\xffb"');
  });
});
