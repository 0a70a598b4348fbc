import { expect, it } from "vitest";
import { FieldKind, HeaderField } from "../../src/hpack/header-field.js";
import { areTrailersValid, readRequestHead } from "../../src/http2/request-head.js";

const fieldsOf = (text: string) =>
  text.split(" ").map((pair) => new HeaderField(...(pair.split("=") as [string, string])));
const get = ":method=GET :scheme=http :path=/";

it.each([
  ":method=CONNECT",
  ":method=CONNECT :authority=a :path=/",
  ":method=CONNECT :authority=a :scheme=http",
  ":method=CONNECT :authority=a :path=",
  ":method=CONNECT :authority=a :scheme=",
  ":method=GET :scheme=http :path=*",
  ":method=OPTIONS :scheme=http :path=a",
  `:method= ${get}`,
  `${get} :path=/`,
  `${get} :scheme=http`,
  `${get} :authority=a :authority=a`,
  `${get} a=b :authority=a`,
  "a=b :method=GET :scheme=http :path=/",
  ":scheme=http :path=/ a=b :method=GET",
  ...["keep-alive=1", "proxy-connection=1", "content-length=1x", "content-length=-1"].map((field) => `${get} ${field}`),
  `${get} content-length=${"1".repeat(16)}`,
])("refuses the head %s", (text) => {
  expect(readRequestHead(fieldsOf(text))).toBeUndefined();
});

it.each([
  [":method=CONNECT :authority=a", { path: "", scheme: "", authority: "a", contentType: "" }],
  [":method=OPTIONS :scheme=https :path=*", { path: "*", scheme: "https", encoding: "identity" }],
  [
    `${get} content-length=12 content-length=12 content-type=a grpc-message-type=b grpc-accept-encoding=c grpc-encoding=d`,
    {
      contentLength: 12,
      encoding: "d",
      metadata: {
        wireFields: [
          ["content-length", "12"],
          ["content-length", "12"],
          ["content-type", "a"],
        ],
      },
    },
  ],
])("reads the head %s", (text, head) => {
  expect(readRequestHead(fieldsOf(text))).toMatchObject(head);
});

it("takes no pseudo-header and no forbidden header as a trailer", () => {
  const trailers = ["a=b te=trailers content-type=a", "a=b :path=/", "connection=close"];
  expect(trailers.map((text) => areTrailersValid(fieldsOf(text)))).toEqual([true, false, false]);
});

it("allows the characters of RFC 9113 in names and values", () => {
  const characters = Array.from({ length: 256 }, (_, code) => String.fromCharCode(code));
  const isOrdinary = (name: string, value: string) => new HeaderField(name, value).kind === FieldKind.ordinary;
  const refused = (build: (character: string) => string) =>
    characters.filter((one) => !isOrdinary("a", build(one))).join("");
  expect(characters.filter((one) => isOrdinary(`a${one}`, "")).join("")).toBe(
    "!#$%&'*+-.0123456789^_`abcdefghijklmnopqrstuvwxyz|~",
  );
  expect([(one: string) => `a${one}a`, (one: string) => `${one}a`, (one: string) => `a${one}`].map(refused)).toEqual([
    "\0\n\r",
    "\0\t\n\r ",
    "\0\t\n\r ",
  ]);
  expect([":status", "A"].map((name) => new HeaderField(name, "").kind)).toEqual([
    FieldKind.unknownPseudo,
    FieldKind.forbidden,
  ]);
});
