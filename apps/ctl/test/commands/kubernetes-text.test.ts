import { deflateRawSync } from "node:zlib";
import { KeyValue, RangeResponse } from "@quorate/proto";
import { describe, expect, it } from "vitest";
import { kubernetesLines, kubernetesSummary } from "../../src/commands/history/kubernetes-text.js";
import { diffPairs } from "../../src/commands/history/text-diff.js";
import { runFake } from "../fake-world.js";

const varint = (value: number): number[] => (value < 128 ? [value] : [(value % 128) + 128, ...varint(value >>> 7)]);

function message(...fields: (readonly [number, number | string | Buffer])[]): Buffer {
  return Buffer.concat(
    fields.flatMap(([number, value]) =>
      typeof value === "number"
        ? [Buffer.from([...varint(number * 8), ...varint(value)])]
        : [Buffer.from([...varint(number * 8 + 2), ...varint(Buffer.byteLength(value))]), Buffer.from(value)],
    ),
  );
}

function deployment(spec: Buffer, manager = "kubectl"): Buffer {
  const label = message([1, "app"], [2, "web\x1b[2J"]);
  const metadata = message([1, "web"], [2, ""], [3, "shop"], [7, 2], [11, label], [17, message([1, manager])]);
  const envelope = message([1, message([1, "apps/v1"], [2, "Deployment"])], [2, message([1, metadata], [2, spec])]);
  return Buffer.concat([Buffer.from("k8s\0"), envelope]);
}

const pair = (value: Buffer | string, key = "/registry/a") =>
  KeyValue.create({ key: Buffer.from(key), value: Buffer.from(value) });
const changed = (lines: readonly string[]) => lines.filter((line) => /^[-+]/.test(line));

describe("Kubernetes objects", () => {
  it("are shown with their metadata, and other fields by number", async () => {
    const spec = message([1, 3], [3, message([1, "x".repeat(40)])], [4, "one\ntwö"], [5, Buffer.of(0xff)]);
    expect(await kubernetesLines(pair(deployment(spec)))).toEqual([
      ...["type: apps/v1 Deployment", "name: web", "namespace: shop", "label: app=web\\x1b[2J", "metadata.7: 2"],
      ...[
        "2.1: 3",
        `2.3.1: ${"x".repeat(40)}`,
        "2.4: one",
        "2.4| twö",
        expect.stringMatching(/^2\.5: 1 bytes, sha256/),
      ],
    ]);
  });

  it("are decompressed", async () => {
    const plain = deployment(message([1, 3]));
    const value = Buffer.concat([
      Buffer.from("\0k8s\x01...."),
      Buffer.from(varint(plain.length)),
      deflateRawSync(plain),
    ]);
    expect(await kubernetesSummary(value)).toBe("apps/v1 Deployment shop/web");
    expect(await kubernetesLines(pair(value))).toContain("2.1: 3");
  });

  it("are compared line by line, or by hash if only hidden fields differ", async () => {
    const three = pair(deployment(message([1, 3])));
    expect(changed(await diffPairs(three, pair(deployment(message([1, 5])))))).toEqual(["-2.1: 3", "+2.1: 5"]);
    expect(await diffPairs(three, undefined)).toContain("-name: web");
    expect(await diffPairs(three, three)).toEqual([]);
    const hash = expect.stringContaining("sha256");
    expect(await diffPairs(three, pair(deployment(message([1, 3]), "helm")))).toEqual([hash, hash]);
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
      ...["-annotation: last-applied=(hidden)", "+annotation: last-applied=(hidden)", " 2.1: password"],
      ...["-2.2: (hidden)", "+2.2: (hidden)", "+2.2| (hidden)", " 3: Opaque"],
    ]);
    expect(await diffPairs(secret(message([1, "nested"])), undefined)).toContain("-2.2.1: (hidden)");
    expect(await kubernetesLines(secret("old"))).toContain("2.2: old");
  });

  it("are indented if they are JSON, unlike other values", async () => {
    const [one, two] = ['{"a":1,"b":1}', '{"a":1,"b":2}'];
    expect(changed(await diffPairs(pair(one), pair(two)))).toEqual(['-  "b": 1', '+  "b": 2']);
    expect(changed(await diffPairs(pair(one, "a"), pair(two, "a")))).toEqual([`-${one}`, `+${two}`]);
  });

  it("are not expanded to any depth", async () => {
    let spec = message([1, 3]);
    for (let depth = 0; depth < 100; depth++) spec = message([1, spec]);
    expect((await kubernetesLines(pair(deployment(spec))))?.at(-1)).toMatch(/^2(\.1){63}: \d+ bytes/);
    expect(await kubernetesLines(pair(`{"a":${"[".repeat(100)}${"]".repeat(100)}}`))).toBeUndefined();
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
