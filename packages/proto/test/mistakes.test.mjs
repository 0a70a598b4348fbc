// In JavaScript, because a compiler would refuse these calls.
import { expect, it } from "vitest";
import { PutRequest, Writer } from "../src/index.js";

it("refuses a string in place of bytes, instead of encoding zeros", () => {
  const message = "bytes must be a Uint8Array, but are of type string";
  expect(() => PutRequest.encode({ key: "a" })).toThrow(message);
  expect(() => PutRequest.decode("CgFh")).toThrow(message);
  expect(() => new Writer().bytes("a")).toThrow(message);
  expect(() => new Writer().raw("a")).toThrow(message);
  expect([...PutRequest.encode({ key: Buffer.from("a") })]).toEqual([10, 1, 97]);
});
