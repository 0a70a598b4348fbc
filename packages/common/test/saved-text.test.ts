import { describe, expect, it } from "vitest";
import { readSavedText } from "../src/index.js";
import { readCredentialText } from "../src/internal.js";

const text = "name: \u00e9t\u00e9\nquota: 5 \u20ac\n";
const bigEndian = Buffer.from(text, "utf16le").swap16();

describe("readSavedText", () => {
  const forms: readonly (readonly [string, Uint8Array])[] = [
    ["UTF-8", Buffer.from(text)],
    ["UTF-8 with a byte-order mark", Buffer.from(`\ufeff${text}`)],
    ["UTF-16 as Windows writes it", Buffer.from(`\ufeff${text}`, "utf16le")],
    ["UTF-16 with the high byte first", Buffer.concat([Buffer.from([0xfe, 0xff]), bigEndian])],
    ["UTF-16 without a mark", Buffer.from(text, "utf16le")],
    ["UTF-16 without a mark, with the high byte first", bigEndian],
  ];
  for (const [name, bytes] of forms) {
    it(`reads ${name}`, () => expect(readSavedText(bytes)).toEqual({ kind: "text", text }));
  }

  it("reads an empty file", () => expect(readSavedText(new Uint8Array())).toEqual({ kind: "text", text: "" }));

  it("refuses a code page, and says where it saw it", () => {
    const reason = "line 2 has the byte 0xe9, which is not UTF-8; save the file as UTF-8";
    expect(readSavedText(Buffer.from("name: one\ntoken: \u00e9t\u00e9\n", "latin1"))).toEqual({
      kind: "unreadable",
      reason,
    });
  });

  it("refuses a text that ends within a character", () => {
    const reason = "line 1 has the byte 0xe2, which is not UTF-8; save the file as UTF-8";
    expect(readSavedText(Buffer.from("5 \u20ac").subarray(0, -1))).toEqual({ kind: "unreadable", reason });
    const bytes = Buffer.from("\ufeffabc", "utf16le").subarray(0, -1);
    expect(readSavedText(bytes)).toEqual({ kind: "unreadable", reason: "the text is not whole UTF-16LE" });
  });
});

describe("readCredentialText", () => {
  it.each(["", "\n", "\r", "\r\r\n", "\r\n \r\n", "\r\n\x1a"])(
    "keeps spaces, and drops marks and a final %j",
    (end) => {
      for (const encoding of ["utf8", "utf16le"] as const) {
        for (const mark of ["", "\ufeff", "\ufeff\ufeff"]) {
          expect(readCredentialText(Buffer.from(`${mark} pä ss ${end}`, encoding))).toEqual({
            kind: "text",
            text: " pä ss ",
          });
        }
      }
    },
  );
});
