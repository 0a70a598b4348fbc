import { deflateRawSync } from "node:zlib";
import { KeyValue, RangeResponse } from "@quorate/proto";
import { describe, expect, it } from "vitest";
import { diffPairs } from "../../src/commands/history/text-diff.js";
import { objectSummary, valueLines } from "../../src/commands/history/values/value-text.js";
import { runFake } from "../fake-process-io.js";
import { envelope, message, varint } from "./protobuf-values.js";

function deployment(spec: Buffer, manager = "kubectl"): Buffer {
  const label = message([1, "app"], [2, "web\x1b[2J"]);
  const metadata = message([1, "web"], [2, ""], [3, "shop"], [7, 2], [11, label], [17, message([1, manager])]);
  return envelope("apps/v1", "Deployment", message([1, metadata], [2, spec]));
}

const pair = (value: Buffer | string, key = "/registry/a") =>
  KeyValue.create({ key: Buffer.from(key), value: Buffer.from(value) });
const cbor = (item: string) => Buffer.from(`\xd9\xd9\xf7${item}`, "latin1");
const changed = (lines: readonly string[]) => lines.filter((line) => /^[-+]/.test(line));

describe("Kubernetes objects", () => {
  it("are shown with their metadata, and other fields by number", async () => {
    const spec = message([1, 3], [3, message([1, "x".repeat(40)])], [4, "one\ntwö"], [5, Buffer.of(0xff)]);
    expect(await valueLines(pair(deployment(spec)))).toEqual([
      ...["type: apps/v1 Deployment", "name: web", 'metadata.2: ""', "namespace: shop", "metadata.7: 2"],
      ...["label: app=web\\x1b[2J", expect.stringMatching(/^managedFields: 9 bytes, sha256/)],
      ...[
        "2.1: 3",
        `2.3.1: ${"x".repeat(40)}`,
        "2.4: one",
        "2.4| twö",
        expect.stringMatching(/^2\.5: 1 bytes, sha256/),
      ],
    ]);
  });

  it("show empty fields, and where an entry ends", async () => {
    const policy = (spec: Buffer) => pair(envelope("networking.k8s.io/v1", "NetworkPolicy", message([2, spec])));
    expect(changed(await diffPairs(policy(message([1, ""])), policy(message([1, ""], [2, ""]))))).toEqual(['+2.2: ""']);
    const [pods, namespaces] = [[1, "web"] as const, [2, "shop"] as const];
    const both = policy(message([2, message(pods, namespaces)]));
    const either = policy(message([2, message(pods)], [2, message(namespaces)]));
    expect(changed(await diffPairs(both, either))).toEqual(["+2.2, next:"]);
  });

  it("show their time of creation", async () => {
    const object = message([1, message([8, message([1, 1_700_000_000], [2, 0])])]);
    expect(await valueLines(pair(envelope("v1", "Pod", object)))).toEqual([
      "type: v1 Pod",
      "created: 2023-11-14T22:13:20Z",
    ]);
  });

  it("are shown like JSON if they are CBOR", async () => {
    const value = cbor('\xa4DkindAWDspec\x84\x03\xf9\x3c\x00\xd6A\xff\x63"\n\x1bHmetadata\xa1DnameAwJapiVersionDa/v1');
    expect(await valueLines(pair(value))).toEqual([
      ...["{", '  "kind": "W",', '  "spec": [', "    3,", "    1.0,", '    22("\\xff"),', '    "\\"\\n\\x1b"', "  ],"],
      ...['  "metadata": {', '    "name": "w"', "  },", '  "apiVersion": "a/v1"', "}"],
      expect.stringMatching(/^\(CBOR, \d+ bytes, sha256/),
    ]);
    expect(await objectSummary(value)).toBe("a/v1 W w");
    const secret = pair(cbor("\xa2DkindFSecretDdata\xa1Bpw\xd6Cabc"));
    expect(await diffPairs(undefined, secret)).toContain('+    "pw": (hidden)');
  });

  it("are described if they are encrypted", async () => {
    const value = Buffer.from("k8s:enc:aescbc:v1:key1:\x9c\x0e", "latin1");
    expect(await valueLines(pair(value))).toEqual([
      expect.stringMatching(/^encrypted by aescbc:v1:key1, 25 bytes, sha/),
    ]);
    expect(await objectSummary(value)).toBe("encrypted by aescbc:v1:key1");
  });

  it("are decompressed", async () => {
    const plain = deployment(message([1, 3]));
    const value = Buffer.concat([
      Buffer.from("\0k8s\x01...."),
      Buffer.from(varint(plain.length)),
      deflateRawSync(plain),
    ]);
    expect(await objectSummary(value)).toBe("apps/v1 Deployment shop/web");
    expect(await valueLines(pair(value))).toContain("2.1: 3");
  });

  it("are compared line by line, and their managed fields by hash", async () => {
    const three = pair(deployment(message([1, 3])));
    expect(changed(await diffPairs(three, pair(deployment(message([1, 5])))))).toEqual(["-2.1: 3", "+2.1: 5"]);
    expect(await diffPairs(three, undefined)).toContain("-name: web");
    expect(await diffPairs(three, three)).toEqual([]);
    const hash = expect.stringMatching(/^.managedFields: .* sha256/);
    expect(changed(await diffPairs(three, pair(deployment(message([1, 3]), "helm"))))).toEqual([hash, hash]);
  });

  it("are compared without the values of a Secret", async () => {
    const secret = (password: string | Buffer) => {
      const annotation = message([1, "last-applied"], [2, `{"password":"${password}"}`]);
      const data = message([1, "password"], [2, password]);
      const object = message([1, message([1, "db"], [12, annotation])], [2, data], [3, "Opaque"]);
      return pair(Buffer.concat([Buffer.from("k8s\0"), message([1, message([1, "v1"], [2, "Secret"])], [2, object])]));
    };
    expect(await diffPairs(secret("old"), secret("new\nlines"))).toEqual([
      ...["@@ -1,6 +1,7 @@", " type: v1 Secret", " name: db"],
      ...[
        "-annotation: last-applied=(hidden) (before)",
        "+annotation: last-applied=(hidden) (after)",
        " 2.1: password",
      ],
      ...["-2.2: (hidden) (before)", "+2.2: (hidden) (after)", "+2.2| (hidden) (after)", " 3: Opaque"],
    ]);
    expect(await diffPairs(secret(message([1, "nested"])), undefined)).toContain("-2.2.1: (hidden)");
    expect(await valueLines(secret("old"))).toContain("2.2: old");
  });

  it("are indented if they are JSON, unlike other values", async () => {
    const [one, two] = ['{"a":1,"b":1}', '{"a":1,"b":2}'];
    expect(changed(await diffPairs(pair(one), pair(two)))).toEqual(['-  "b": 1', '+  "b": 2']);
    expect(changed(await diffPairs(pair(one, "a"), pair(two, "a")))).toEqual([`-${one}`, `+${two}`]);
  });

  it("are not expanded to any depth", async () => {
    let spec = message([1, 3]);
    for (let depth = 0; depth < 100; depth++) spec = message([1, spec]);
    expect((await valueLines(pair(deployment(spec))))?.at(-1)).toMatch(/^2(\.1){63}: \d+ bytes/);
    expect(await valueLines(pair(`{"a":${"[".repeat(100)}${"]".repeat(100)}}`))).toHaveLength(1);
    expect(await valueLines(pair(cbor(`${"\x81".repeat(100)}\x01`)))).toEqual([expect.stringMatching(/^104 bytes/)]);
  });

  it("are decoded by get only on request", async () => {
    const kvs = [pair(deployment(message([1, 3]))), pair("plain", "b")];
    const answers = { "/etcdserverpb.KV/Range": () => RangeResponse.encode({ kvs }) };
    expect((await runFake(["get", "a", "c"], { answers })).stdout).toContain("/registry/a\nk8s\0");
    expect((await runFake(["get", "a", "c", "--decode"], { answers })).stdout).toMatch(
      /^\/registry\/a\ntype: apps\/v1 Deployment\n.*\n2\.1: 3\nb\nplain\n$/s,
    );
  });
});
