import { randomBytes } from "node:crypto";
import { collectGarbage } from "@quorate/common";
import { describe, expect, it } from "vitest";
import { frameBytes, seal, unseal } from "../../src/format/envelope.js";
import { type ArchiveKey, parseKey } from "../../src/format/key.js";

async function collect(chunks: AsyncIterable<Uint8Array>): Promise<Uint8Array[]> {
  const all = [];
  for await (const chunk of chunks) all.push(chunk);
  return all;
}

const key = parseKey(Buffer.alloc(32, 0xaa));
const sealed = async (content: Uint8Array, by?: ArchiveKey) =>
  (await collect(seal("a", [content], by))).map((one) => Buffer.from(one));
const opened = async (parts: Uint8Array[], by?: ArchiveKey, name = "a") =>
  Buffer.concat(await collect(unseal(name, parts, by)));

describe.each([
  ["plain", undefined],
  ["encrypted", key],
])("a %s object", (_, by) => {
  it.each([0, 1, frameBytes, frameBytes + 1])("keeps %i bytes", async (length) => {
    const content = randomBytes(length);
    expect((await opened(await sealed(content, by), by)).equals(content)).toBe(true);
  });

  it("keeps frames that span chunks, and leaves the chunks of its caller intact", async () => {
    const content = randomBytes(2 * frameBytes + 5000);
    const cut = (whole: Buffer, bytes: number): Buffer[] =>
      Array.from({ length: Math.ceil(whole.length / bytes) }, (_, n) =>
        Buffer.from(whole.subarray(n * bytes, (n + 1) * bytes)),
      );
    for (const bytes of [70_001, frameBytes + 300_000]) {
      const given = cut(content, bytes);
      const whole = Buffer.concat(await collect(seal("a", given, by)));
      const stored = cut(whole, bytes);
      expect((await opened(stored, by)).equals(content)).toBe(true);
      expect([Buffer.concat(given).equals(content), Buffer.concat(stored).equals(whole)]).toEqual([true, true]);
    }
  });

  it("leaves no buffers that only a full garbage collection frees", async () => {
    const chunk = randomBytes(frameBytes);
    const used: number[] = [];
    function* content() {
      for (let n = 0; n < 24; n++) {
        // Two collections promote whatever is still referenced.
        collectGarbage("young");
        collectGarbage("young");
        used.push(process.memoryUsage().arrayBuffers);
        yield chunk;
      }
    }
    collectGarbage("all");
    let bytes = 0;
    for await (const part of seal("a", content(), by)) bytes += part.length;
    expect(bytes).toBeGreaterThan(24 * frameBytes);
    expect(Math.max(...used) - Math.min(...used)).toBeLessThan(4 * frameBytes);
  });

  it("is refused with any byte changed, cut off or added", async () => {
    const whole = Buffer.concat(await sealed(Buffer.from("a secret value"), by));
    for (let at = 0; at < whole.length; at++) {
      await expect(opened([whole.map((byte, n) => (n === at ? byte ^ 1 : byte))], by)).rejects.toThrow("object a ");
      await expect(opened([whole.subarray(0, at)], by)).rejects.toThrow("truncated");
    }
    await expect(opened([whole, Uint8Array.of(0)], by)).rejects.toThrow("after its end");
    expect(whole.includes("a secret value")).toBe(by === undefined);
  });

  it("is refused under another name, and with frames reordered or left out", async () => {
    const [header, ...parts] = (await sealed(Buffer.alloc(2 * frameBytes + 1), by)) as [Buffer, ...Buffer[]];
    const frameAt = (n: number) => Buffer.concat(parts.slice(3 * n, 3 * n + 3));
    const [first, second, last] = [frameAt(0), frameAt(1), frameAt(2)];
    expect(await opened([header, first, second, last], by)).toHaveLength(2 * frameBytes + 1);
    await expect(opened([header, first, second, last], by, "b")).rejects.toThrow("object b is corrupt");
    await expect(opened([header, second, first, last], by)).rejects.toThrow("checksum");
    await expect(opened([header, first, last], by)).rejects.toThrow("checksum");
    await expect(opened([header, first, second], by)).rejects.toThrow("truncated");
  });
});

describe("unseal", () => {
  it("says what is wrong with the key or the version", async () => {
    const [plain, encrypted] = [await sealed(Buffer.from("x")), await sealed(Buffer.from("x"), key)];
    await expect(opened(encrypted)).rejects.toThrow("no key file was given");
    await expect(opened(encrypted, parseKey(Buffer.alloc(32, 0xbb)))).rejects.toThrow("wrong key");
    await expect(opened(plain, key)).rejects.toThrow("is not encrypted");
    plain[0]?.writeUInt8(2, 4);
    await expect(opened(plain)).rejects.toThrow("version 2, which needs a newer release");
  });
});

describe("parseKey", () => {
  // It ends in a line feed, as one raw key in 256 does.
  const raw = Buffer.from([...Array(31).keys()].map((n) => 255 - n).concat(10));

  it.each(["", "\n", "\r\n"])("reads raw, hex and base64 followed by %j as one key", (end) => {
    for (const form of [
      raw,
      raw.toString("hex"),
      raw.toString("hex").toUpperCase(),
      raw.toString("base64"),
      raw.toString("base64url"),
    ]) {
      expect(parseKey(Buffer.concat([Buffer.from(form), Buffer.from(end)])).secret.export()).toEqual(raw);
    }
  });

  it("reads UTF-16 as text, but not a raw key that begins like it", () => {
    for (const text of [`\ufeff${raw.toString("hex")}\r\n`, raw.toString("base64")]) {
      expect(parseKey(Buffer.from(text, "utf16le")).secret.export()).toEqual(raw);
      expect(parseKey(Buffer.from(text, "utf16le").swap16()).secret.export()).toEqual(raw);
    }
    expect(raw.toString("hex")).toMatch(/^fffe/);
    expect(parseKey(raw).legacy).toBeUndefined();
  });

  it.each([raw.toString("hex"), "only twenty letters!"])(
    "opens what 0.3.0 has sealed with %s in UTF-16",
    async (text) => {
      const file = Buffer.from(`\ufeff${text}\r\n`, "utf16le");
      const misread = parseKey(Buffer.from(file.toString("hex"))); // It took the bytes of the file for the key.
      expect(await opened([await sealed(raw, misread)].flat(), parseKey(file))).toEqual(raw);
    },
  );

  it("reads base64 that is wrapped, and 32 characters as they are", () => {
    const long = Buffer.concat([raw, raw]);
    expect(parseKey(Buffer.from(long.toString("base64").replace(/.{64}/, "$&\n"))).secret.export()).toEqual(long);
    expect(
      parseKey(Buffer.from(`${"0123".repeat(8)}\n`))
        .secret.export()
        .toString(),
    ).toBe("0123".repeat(8));
  });

  it.each(["", "\n", "hunter2\n", "x".repeat(5000)])("refuses file %#", (text) => {
    expect(() => parseKey(Buffer.from(text))).toThrow("openssl rand -hex 32");
  });
});
