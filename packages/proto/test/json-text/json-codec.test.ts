import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import {
  Compare,
  fromJson,
  jsonCodecOf,
  messages,
  ProtoError,
  RangeRequest,
  toJson,
  type TxnRequest,
} from "../../src/index.js";
import { decodeLenient, decodeBase64 } from "../../src/json-text/base64.js";
import { messageArbitrary } from "../message-arbitrary.js";

const bytes = (value: string): Uint8Array => new TextEncoder().encode(value);
const range = jsonCodecOf("etcdserverpb.RangeRequest");

/** Why a text is refused, or undefined when it is not. */
function faultOf(name: string, json: string): unknown {
  try {
    jsonCodecOf(name).parse(json);
    return undefined;
  } catch (error) {
    if (error instanceof ProtoError) return error.fault;
    throw error;
  }
}

describe("format", () => {
  it.each([...messages.keys()])("writes what toJson makes of %s, and parse reads it back", async (name) => {
    await fc.assert(
      fc.property(messageArbitrary(name), (message) => {
        const written = jsonCodecOf(name).format(message);
        const expected = toJson(name, message, { fieldNames: "proto" });
        expect(JSON.parse(written)).toEqual(expected);
        expect(jsonCodecOf(name).parse(written)).toStrictEqual(fromJson(name, expected));
      }),
      { numRuns: 20 },
    );
  });

  it("writes nothing but braces for a message of defaults", () => {
    expect(range.format({})).toBe("{}");
  });
});

describe("parse", () => {
  const read = (json: string): RangeRequest => range.parse(json) as RangeRequest;

  it.each([
    ["a number", "2", 2n],
    ["text", '"2"', 2n],
    ["a fraction of nothing", "2.0", 2n],
    ["the same as text", '"2.0"', 2n],
    ["an exponent", "20e-1", 2n],
    ["a negative exponent on a fraction", "0.2E+1", 2n],
    ["the largest", "9223372036854775807", 2n ** 63n - 1n],
    ["the least", '"-9223372036854775808"', -(2n ** 63n)],
    ["nothing, however it is written", "0e999999999", 0n],
  ])("takes %s for an integer", (_, written, value) => {
    expect(read(`{"limit":${written}}`).limit).toBe(value);
  });

  it.each([
    ["Zm9v", "foo"],
    ["Zm8=", "fo"],
    ["Zm8", "fo"],
    ["Zg", "f"],
    ["Zm9v\\n", "foo"],
    ["Zm9=", "fo"],
    ["", ""],
  ])("reads %s as bytes", (written, value) => {
    expect(read(`{"key":"${written}"}`).key).toEqual(bytes(value));
  });

  it("reads the same bytes letter by letter, where there is no Buffer", async () => {
    await fc.assert(
      fc.property(fc.uint8Array(), fc.constantFrom("base64", "base64url"), (value, encoding) => {
        const written = Buffer.from(value).toString(encoding);
        expect(decodeLenient(written)).toEqual(value);
        expect(decodeBase64(written)).toEqual(value);
      }),
    );
  });

  it("reads both alphabets of base64", () => {
    expect(read('{"key":"+/+/"}').key).toEqual(read('{"key":"-_-_"}').key);
  });

  it("passes over what it does not know, at any depth, and over what follows the value", () => {
    const json = '{"deep":{"x":[1,{"y":null}],"":[]},"key":"YQ==","@type":"x","sort_order":"UP","n":1e400} trailing';
    expect(read(json)).toEqual(RangeRequest.create({ key: bytes("a") }));
  });

  it("takes both names of a field, and null for absent", () => {
    expect(read('{"rangeEnd":"YQ==","limit":null}')).toEqual(read('{"range_end":"YQ=="}'));
  });

  it("reads escapes", () => {
    const json = '{"name":"\\u0061\\ud83d\\udd11\\"\\/\\n🔑"}';
    expect(jsonCodecOf("etcdserverpb.AuthUserAddRequest").parse(json)).toMatchObject({ name: 'a🔑"/\n🔑' });
  });

  it("tells a member of a oneof that holds its default from an absent one", () => {
    expect(jsonCodecOf("etcdserverpb.Compare").parse('{"version":"0"}')).toEqual(
      Compare.create({ targetUnion: { kind: "version", value: 0n } }),
    );
  });

  it.each([
    ["an empty text", "etcdserverpb.RangeRequest", "", "$"],
    ["null", "etcdserverpb.RangeRequest", "null", "$"],
    ["a list", "etcdserverpb.RangeRequest", "[]", "$"],
    ["a mark before the text", "etcdserverpb.RangeRequest", "\ufeff{}", "$"],
    ["an unfinished object", "etcdserverpb.RangeRequest", '{"key":"YQ=="', "$.key"],
    ["a comma at the end", "etcdserverpb.RangeRequest", '{"key":"YQ==",}', "$"],
    ["a string without its end", "etcdserverpb.RangeRequest", '{"key":"YQ', "$.key"],
    ["a broken word in an unknown field", "etcdserverpb.RangeRequest", '{"x":tru}', "$.x"],
    ["a zero before a number", "etcdserverpb.RangeRequest", '{"limit":01}', "$.limit"],
    ["a plus", "etcdserverpb.RangeRequest", '{"limit":+1}', "$.limit"],
    ["hexadecimal", "etcdserverpb.RangeRequest", '{"limit":0x10}', "$.limit"],
    ["space around a number in text", "etcdserverpb.RangeRequest", '{"limit":" 2"}', "$.limit"],
    ["empty text for an integer", "etcdserverpb.RangeRequest", '{"limit":""}', "$.limit"],
    ["a fraction", "etcdserverpb.RangeRequest", '{"limit":2.5}', "$.limit"],
    ["an integer out of range", "etcdserverpb.RangeRequest", '{"limit":9223372036854775808}', "$.limit"],
    ["a huge exponent", "etcdserverpb.RangeRequest", '{"limit":1e999999999}', "$.limit"],
    ["a negative uint64", "etcdserverpb.AlarmRequest", '{"memberID":-1}', "$.memberID"],
    ["mixed alphabets", "etcdserverpb.RangeRequest", '{"key":"+_8="}', "$.key"],
    ["padding that is too long", "etcdserverpb.RangeRequest", '{"key":"Zm8=="}', "$.key"],
    ["a single letter of base64", "etcdserverpb.RangeRequest", '{"key":"a"}', "$.key"],
    ["a space in base64", "etcdserverpb.RangeRequest", '{"key":"Zm 9v"}', "$.key"],
    ["a field given twice", "etcdserverpb.RangeRequest", '{"range_end":"","rangeEnd":""}', "$.rangeEnd"],
    ["two members of a oneof", "etcdserverpb.Compare", '{"version":"1","lease":"1"}', "$.lease"],
    ["a list for a value", "etcdserverpb.RangeRequest", '{"key":["YQ=="]}', "$.key"],
    ["a value for a list", "etcdserverpb.TxnRequest", '{"compare":{}}', "$.compare"],
    ["null in a list", "etcdserverpb.TxnRequest", '{"compare":[null]}', "$.compare[0]"],
    ["half a character", "etcdserverpb.AuthUserAddRequest", '{"name":"\\ud83d"}', "$.name"],
    [
      "what is wrong deep inside",
      "etcdserverpb.TxnRequest",
      '{"success":[{},{"request_put":{"value":1}}]}',
      "$.success[1].request_put.value",
    ],
  ])("refuses %s and says where", (_, name, json, path) => {
    expect(faultOf(name, json)).toMatchObject({ code: "proto/json", path });
  });

  it("refuses what nests too deep, in known fields and in unknown ones", () => {
    const known = '{"success":[{"request_txn":'.repeat(5000);
    expect(faultOf("etcdserverpb.TxnRequest", known)).toMatchObject({ reason: "nested too deep" });
    expect(faultOf("etcdserverpb.TxnRequest", `{"x":${"[".repeat(20_000)}`)).toMatchObject({
      reason: "nested too deep",
    });
    expect(faultOf("etcdserverpb.TxnRequest", `{"x":${"[".repeat(9000)}${"]".repeat(9000)}}`)).toBeUndefined();
  });

  it("keeps an operation inside of an operation", () => {
    const json = '{"success":[{"request_txn":{"failure":[{"request_delete_range":{"key":"YQ=="}}]}}]}';
    const inner = { kind: "requestDeleteRange", value: { key: bytes("a") } };
    expect(jsonCodecOf("etcdserverpb.TxnRequest").parse(json)).toMatchObject({
      success: [{ request: { kind: "requestTxn", value: { failure: [{ request: inner }] } } }],
    } satisfies Partial<Record<keyof TxnRequest, unknown>>);
  });
});
