import { type ByteString, fromText, prettyPrintJson, readKubernetes } from "@quorate/proto/internal/values";
import { describe, expect, it } from "vitest";
import { editedBytes, toEditable, formatsOf, hexRows, jsonToYaml } from "../src/bytes/value-formats.js";

/** A field with bytes, as protobuf writes it; long ones do not occur here. */
const field = (number: number, content: string) => String.fromCharCode((number << 3) | 2, content.length) + content;

const pod = `k8s\0${field(1, field(1, "v1") + field(2, "Pod"))}${field(
  2,
  field(
    1,
    field(1, "web-0") +
      field(3, "shop") +
      field(5, "u-1") +
      field(8, "\x08\x80\x94\xeb\xdc\x03") +
      field(11, field(1, "app") + field(2, "<b>web</b>")),
  ),
)}` as ByteString;

describe("readKubernetes", () => {
  it("reads type, name and labels of what Kubernetes stores", () => {
    expect(readKubernetes(pod)).toMatchObject({
      apiVersion: "v1",
      kind: "Pod",
      name: "web-0",
      namespace: "shop",
      createdSeconds: 1_000_000_000,
      labels: [["app", "<b>web</b>"]],
    });
  });

  it("is not taken in by what only begins like it", () => {
    expect(readKubernetes("k8s\0\xff\xff" as ByteString)).toBeUndefined();
    expect(formatsOf("k8s\0\xff\xff" as ByteString)).toEqual(["hex", "text"]);
  });
});

describe("forms of JSON", () => {
  const text = '{"big":12345678901234567890,"one":1.0,"list":[1,{"a":"b,:{}"}],"empty":{},"none":[]}';

  it("keep every digit", () => {
    expect(formatsOf(fromText(text))).toEqual(["json", "yaml", "text", "hex"]);
    expect(prettyPrintJson(text)).toBe(
      `{
  "big": 12345678901234567890,
  "one": 1.0,
  "list": [
    1,
    {
      "a": "b,:{}"
    }
  ],
  "empty": {},
  "none": []
}`,
    );
    expect(jsonToYaml(text)).toBe(
      "big: 12345678901234567890\none: 1.0\nlist:\n  - 1\n  - a: b,:{}\nempty: {}\nnone: []\n",
    );
  });
});

describe("hexRows", () => {
  it("shows bytes with what is readable", () => {
    expect(hexRows("ab\0\xff0123456789abcd" as ByteString)).toBe(
      "00000000  61 62 00 ff 30 31 32 33 34 35 36 37 38 39 61 62  ab··0123456789ab\n00000010  63 64                                            cd",
    );
  });
});

describe("toEditable", () => {
  for (const text of ["a\nb", "a\r\nb\r\n", "", "=1+1"]) {
    it(`gives back ${JSON.stringify(text)} when nothing was changed`, () => {
      const editing = toEditable(fromText(text));
      expect(editing.kind === "text" && editedBytes(editing.text, editing.lineEnd)).toBe(fromText(text));
    });
  }
  for (const bytes of ["a\r\nb\nc", "a\rb", "a\0", "\xe9\x94"]) {
    it(`has ${JSON.stringify(bytes)} edited as bytes`, () => {
      expect(toEditable(bytes as ByteString).kind).toBe("hex");
    });
  }
});
