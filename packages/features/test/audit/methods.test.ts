import { codecOf, LeaseRevokeRequest, messages, PutRequest, services, TxnRequest } from "@quorate/proto";
import { expect, test } from "vitest";
import { decisions } from "../../src/audit/decisions.js";
import { keyBytesMax, overlaps, rangeOf, rangesMax, shownRange } from "../../src/audit/key-ranges.js";
import { auditedMethods } from "../../src/audit/methods.js";

const methods = auditedMethods();
const describe = (path: string, message: Uint8Array) => methods.get(path)?.describe(message, 10_000);

test("every method of every service has a decision, and no decision is left over", () => {
  const defined = [...services].flatMap(([service, { methods }]) => methods.map(({ name }) => `${service}/${name}`));
  const decided = Object.entries(decisions).flatMap(([service, all]) => Object.keys(all).map((m) => `${service}/${m}`));
  expect(decided.toSorted(), "Add the method to src/audit/decisions.ts.").toEqual(defined.toSorted());
});

test("a decision names only fields that exist and are no secrets, and covers the keys of its request", () => {
  for (const [service, { methods }] of services) {
    for (const { name, request, path } of methods) {
      const decision = decisions[service]?.[name];
      if (decision === undefined || decision === "omitted") continue;
      const fields = messages.get(name === "Watch" ? "etcdserverpb.WatchCreateRequest" : request)?.fields ?? [];
      expect(
        fields.map((field) => field.name),
        path,
      ).toEqual(expect.arrayContaining([...decision.fields]));
      for (const field of fields) {
        const isShown = decision.fields.includes(field.name);
        const isSecret = /password|token/i.test(field.name) || (field.name === "value" && field.type === "bytes");
        expect(isShown && isSecret, `${path} ${field.name}`).toBe(false);
        if (field.type === "bytes" && !isSecret)
          expect(isShown || decision.touch !== undefined, `${path} ${field.name}`).toBe(true);
      }
    }
  }
});

test.each([
  ["s3://bucket/witness", "s3://bucket/witness"],
  ["s3://id:se/cr@et@bucket/witness?signature=1", "s3://bucket/witness"],
  ["id:secret@bucket", "bucket"],
])("the URL %s is shown without credentials", (url, shown) => {
  const request = codecOf("quoratepb.WitnessAddRequest").encode({ url });
  expect(describe("/quoratepb.Witness/Add", request)?.fields).toEqual({ url: shown });
});

test("an ID is shown as quoratectl shows it, and a malformed request cannot be left out by its keys", () => {
  const revoke = describe("/etcdserverpb.Lease/LeaseRevoke", LeaseRevokeRequest.encode({ ID: 2n ** 62n + 1n }));
  expect(revoke?.fields).toEqual({ ID: "4000000000000001" });
  expect(describe("/etcdserverpb.KV/Put", Uint8Array.of(0x0a, 0x7f))).toEqual({ narrowedBy: "users" });
});

test("the prefixes of quotas are shown as text", () => {
  const prefix = Buffer.from("/app/");
  const set = codecOf("quoratepb.QuotaSetRequest").encode({ prefix, bytesLimit: 5n });
  expect(describe("/quoratepb.Quota/Set", set)?.fields).toEqual({ prefix: "/app/", bytes_limit: 5 });
  const list = codecOf("quoratepb.QuotaListRequest").encode({ prefixes: [prefix] });
  expect(describe("/quoratepb.Quota/List", list)?.fields).toEqual({ prefixes: ["/app/"] });
});

test("keys stay text, and bytes that are not UTF-8 are added in base64", () => {
  expect(shownRange(rangeOf(Buffer.from('\ufeff"é\n')))).toEqual({ key: '\ufeff"é\n' });
  expect(shownRange(rangeOf(Uint8Array.of(0x61, 0xff), Uint8Array.of(0)))).toEqual({
    key: "a\ufffd",
    key_base64: "Yf8=",
    range_end: "\u{10ffff}",
  });
});

test("a transaction with many long keys has a bounded line that still covers each key", () => {
  const keys = Array.from({ length: 1000 }, (_, i) => `${i}/`.padEnd(2 * keyBytesMax, "k"));
  const success = keys.map((key) => ({
    request: { kind: "requestPut" as const, value: PutRequest.create({ key: Buffer.from(key) }) },
  }));
  const write = describe("/etcdserverpb.KV/Txn", TxnRequest.encode({ success }))?.write ?? [];
  expect(write).toHaveLength(rangesMax + 1);
  expect(write.every(({ key, isWidened }) => key.length <= keyBytesMax && isWidened)).toBe(true);
  expect(keys.filter((key) => !write.some((range) => overlaps(range, key)))).toEqual([]);
});
