import { appendFileSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { KeyValue, PutRequest, PutResponse, RangeResponse, TxnRequest, TxnResponse } from "@quorate/proto";
import { describe, expect, it, onTestFinished } from "vitest";
import { findDuplicate } from "../../src/commands/keys/find-duplicate.js";
import { savedLines } from "../../src/commands/keys/saved-lines.js";
import { openInput } from "../../src/process/large-input.js";
import { runFake } from "../fake-process-io.js";

const lineOf = (key: string, value = "v") => `${JSON.stringify({ key, value })}\n`;
const textOf = (bytes: Uint8Array) => Buffer.from(bytes).toString();

/** Loads standard input into a member that has the given keys. `writes` has the keys of each request. */
async function load(stdin: string | Uint8Array, flags: string[] = [], stored: Record<string, string> = {}) {
  const writes: string[][] = [];
  const run = await runFake(["load", "-", ...flags], {
    stdin,
    answers: {
      "/etcdserverpb.KV/Put": (request) => {
        writes.push([textOf(PutRequest.decode(request).key)]);
        return PutResponse.encode({});
      },
      "/etcdserverpb.KV/Txn": (message) => {
        const requests = TxnRequest.decode(message).success.map(({ request }) => request);
        const keys = requests.flatMap((one) => (one?.kind === "requestPut" ? [textOf(one.value.key)] : []));
        if (keys.length > 0) writes.push(keys);
        const responses = requests.map((one) => {
          const value = one?.kind === "requestRange" ? stored[textOf(one.value.key)] : undefined;
          const kvs = value === undefined ? [] : [KeyValue.create({ value: Buffer.from(value) })];
          return { response: { kind: "responseRange", value: RangeResponse.create({ kvs }) } } as const;
        });
        return TxnResponse.encode({ responses });
      },
    },
  });
  return { ...run, writes };
}

describe("load", () => {
  it.each([
    ['{"key":"b","value":"v"', "it is cut off"],
    ['{"key":"b","value":"v"},', "is not one JSON object"],
    ["[1]", "it is not an object"],
    ['{"key":"b"}', 'it needs either "value" or "value_base64"'],
    ['{"key":"b","key_base64":"Yg==","value":""}', 'it needs either "key" or "key_base64"'],
    ['{"key":"b","value":1.10}', '"value" is not a string'],
    ['{"key":"b","value":"","lease":"1"}', 'the field "lease" is unknown'],
    ['{"key":"b","value":"1\\\\","value":"2"}', "it has a field twice"],
    ['{"key":"","value":""}', "the key is empty"],
    ['{"key":"\\udc80","value":""}', '"key" has a lone surrogate'],
    ['{"key":"b","value_base64":"a b!"}', '"value_base64" is not base64'],
    ['{"key":"b","value":"caf\xe9"}', "it is not valid Unicode"],
    ['{"key_base64":"YQ==","value":""}', 'the key "a" is also on line 1'],
    [lineOf("b", "v".repeat(100)), "have 101 bytes, and --max-request-bytes is 100"],
    ["v".repeat(601), "it has more than 600 bytes"],
  ])("names the line of %s, and writes nothing", async (line, problem) => {
    const input = Buffer.from(`${lineOf("a")}\n${line}`, "latin1");
    const { exitCode, stderr, requests } = await load(input, ["--max-request-bytes=100"]);
    expect([exitCode, requests]).toEqual([3, []]);
    expect(stderr).toMatch(/^Error: standard input, line 3: .*; nothing was written\n$/);
    expect(stderr).toContain(problem);
  });

  it("replaces, adds and removes a prefix, and refuses a key that lacks it", async () => {
    const input = lineOf("a/1") + lineOf("a/2");
    expect((await load(input, ["--prefix=a/", "--dest-prefix=b/"])).writes).toEqual([["b/1", "b/2"]]);
    expect((await load(input, ["--dest-prefix=b/"])).writes).toEqual([["b/a/1", "b/a/2"]]);
    expect((await load(input, ["--prefix=a/", "--dest-prefix="])).writes).toEqual([["1", "2"]]);
    expect((await load(input, ["--prefix=a/"])).writes).toEqual([["a/1", "a/2"]]);
    expect((await load(input, ["--prefix=a/1"])).stderr).toContain('line 2: the key "a/2" does not begin with');
    expect((await load(input, ["--prefix=a/1", "--dest-prefix="])).stderr).toContain("is empty without its prefix");
  });

  it("lists in a dry run what would change", async () => {
    const { stdout, writes } = await load(lineOf("a") + lineOf("b") + lineOf("c"), ["--dry-run"], { b: "v", c: "w" });
    expect(stdout).toBe("create  a\nchange  c\nWould load 3 keys: 1 new, 1 changed, 1 the same.\n");
    expect(writes).toEqual([]);
  });

  it("puts 128 keys into a transaction, but each Kubernetes object into its own", async () => {
    const many = Array.from({ length: 300 }, (_, at) => lineOf(`k${at}`)).join("");
    expect((await load(many)).writes.map(({ length }) => length)).toEqual([128, 128, 44]);
    const keys = ["/a", "/registry/a", "/registry/b", "/x", "/y"];
    const input = keys.map((key) => lineOf(key)).join("");
    expect((await load(input)).writes).toEqual([["/a"], ["/registry/a"], ["/registry/b"], ["/x", "/y"]]);
    expect((await load(input, ["--ignore-kubernetes"])).writes).toEqual([keys]);
  });

  it("does not read on in a file that has changed since it was checked", async () => {
    const directory = mkdtempSync(join(tmpdir(), "quorate-load-"));
    onTestFinished(() => rmSync(directory, { recursive: true }));
    writeFileSync(`${directory}/dump`, lineOf("a"));
    const input = await openInput(`${directory}/dump`);
    onTestFinished(input.close);
    expect(Array.from(input.chunks(), textOf)).toEqual([lineOf("a")]);
    appendFileSync(`${directory}/dump`, "{");
    expect(() => [...input.chunks()]).toThrow("it has been changed meanwhile");
  });
});

describe("savedLines", () => {
  it.each(["utf8", "utf16le"] as const)("reads %s wherever a chunk ends", (encoding) => {
    const bytes = Buffer.from("\ufeffab\r\né😀\r\rc\n\x1a", encoding);
    for (let at = 4; at < bytes.length; at += 1)
      expect([...savedLines([bytes.subarray(0, at), bytes.subarray(at)], 100)]).toEqual(["ab", "é😀", "", "c"]);
  });
});

describe("findDuplicate", () => {
  it("goes on in further rounds if more keys have equal hashes than it may keep", () => {
    // These two words have the same CRC-32, and keep it with any common suffix.
    const keys = Array.from({ length: 120 }, (_, at) =>
      Buffer.from(`${at % 2 === 0 ? "plumless" : "buckeroo"}${at >> 1}`.padEnd(100_000)),
    );
    let passes = 0;
    const pass = () => {
      passes += 1;
      return keys.map((key, at) => ({ key, line: at + 1 }));
    };
    expect(findDuplicate(pass)).toBeUndefined();
    expect(passes).toBe(4);
    keys.push(...keys.slice(2, 3));
    expect(findDuplicate(pass)).toMatchObject({ line: 121, firstLine: 3 });
  });
});
