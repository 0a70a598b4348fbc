import { parseByteSize } from "@quorate/common/internal";
import type { Parsed, Setting } from "./setting.js";

export { parseByteSize };

/** A number of bytes, with or without a unit. */
export function byteSize(fallback: number, help: string): Setting<number> {
  const read = (json: unknown): Parsed<number> | undefined =>
    typeof json === "string" || typeof json === "number" ? parseByteSize(String(json)) : undefined;
  return { default: fallback, help, isBoolean: false, parse: parseByteSize, file: { type: "size", read } };
}
