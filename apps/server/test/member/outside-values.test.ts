import { createHmac } from "node:crypto";
import { JwtTokens } from "@quorate/auth";
import { Access } from "@quorate/core/access";
import { InternalRaftRequest } from "@quorate/proto";
import { describe, expect, it, vi } from "vitest";
import { guard, withToken } from "../support/guarded.js";
import { harnesses } from "../support/harnesses.js";
import type { PlainMessage } from "../support/plain.js";

const mustStart = harnesses();
const secret = Buffer.from("secret");

/** A token of an outside issuer. The claims are JSON texts. */
function jwt(revision: string, username = '"root"') {
  const parts = ['{"alg":"HS256","typ":"JWT"}', `{"username":${username},"revision":${revision}}`];
  const text = parts.map((part) => Buffer.from(part).toString("base64url")).join(".");
  return withToken(`${text}.${createHmac("sha256", secret).update(text).digest("base64url")}`);
}

async function withJwt() {
  const tokens = new JwtTokens({ method: "HS256" }, { privateKey: secret }, { clock: { wallMs: () => 0 } });
  const harness = await mustStart({ tokens });
  await guard(harness.must.bind(harness));
  return harness;
}

describe("the claims of a JWT", () => {
  it("are refused, or give an entry that any protobuf decoder reads", async () => {
    const harness = await withJwt();
    using sign = vi.spyOn(Access.prototype, "sign");
    const codeOf = async (...claims: Parameters<typeof jwt>) => {
      const response = await harness.ask("KV/Put", { key: "k" }, jwt(...claims));
      return "error" in response ? response.error.code : 0;
    };
    for (const revision of ["-1", "-129", "-1e300", "1e999", "-1e999", '"9"', "null"])
      expect(await codeOf(revision)).toBe(16);
    for (const revision of ["0", "-0", "0.5", "1"]) expect(await codeOf(revision)).toBe(3);
    for (const revision of ["99.5", "4294967296", "18446744073709551616", "1e300"])
      expect(await codeOf(revision)).toBe(0);
    for (const name of ["", "\0", "\ud800", "é".repeat(9000)]) expect(await codeOf("99", JSON.stringify(name))).toBe(7);
    const entries = sign.mock.results.flatMap(({ value }) => value.entry ?? []);
    expect(entries.map((entry) => InternalRaftRequest.decode(entry).put?.key.length)).toEqual(Array(12).fill(1));
  });

  it("that 0.3.0 has logged with a negative revision count as no credentials", async () => {
    const harness = await withJwt();
    const original = Access.prototype.sign;
    using sign = vi.spyOn(Access.prototype, "sign");
    sign.mockImplementationOnce(function (this: Access, ...call) {
      const signed = original.apply(this, call) as { entry: Uint8Array };
      signed.entry[signed.entry.length - 1] = -1;
      return signed;
    });
    expect(await harness.ask("KV/Put", { key: "k" }, jwt("99"))).toMatchObject({ error: { code: 3 } });
    expect(await harness.must("KV/Range", { key: "k" }, jwt("99"))).toMatchObject({ count: 0n });
  });
});

it("extreme values in logged requests neither stop a member nor prevent its restart", async () => {
  const harness = await mustStart();
  const requests: [string, PlainMessage][] = [["Auth/RoleAdd", { name: "r" }]];
  for (const n of [-(2n ** 63n), -1n, 2n ** 53n + 1n, 2n ** 63n - 1n]) {
    const [ID, kind] = [BigInt.asUintN(64, n), Number(BigInt.asIntN(32, n >> 32n))];
    const range = { key: "k", limit: n, revision: n, minModRevision: n, maxCreateRevision: n };
    const success = [
      { request: { kind: "requestPut", value: { key: "k" } } },
      { request: { kind: "requestRange", value: range } },
    ];
    const compare = [{ key: "k", result: kind, target: kind, targetUnion: { kind: "version", value: n } }];
    requests.push(
      ["Lease/LeaseGrant", { ID: n, TTL: n }],
      ["KV/Put", { key: "k", lease: n }],
      ["KV/Txn", { compare, success, failure: success }],
      ["KV/Compact", { revision: n }],
      ["Maintenance/Alarm", { action: 1, alarm: kind, memberID: ID }],
      ["Auth/RoleGrantPermission", { name: "r", perm: { permType: kind, key: `${n}` } }],
      ["Cluster/MemberRemove", { ID }],
      ["Cluster/MemberUpdate", { ID, peerURLs: [] }],
    );
  }
  for (const name of ["", "\0", "\ufeffa", "__proto__", "é".repeat(40_000)]) {
    requests.push(
      ["Auth/UserAdd", { name, password: "p" }],
      ["Auth/UserChangePassword", { name, hashedPassword: "/w==" }],
      ["Auth/RoleAdd", { name }],
      ["Auth/UserGrantRole", { user: name, role: name }],
      ["Cluster/MemberUpdate", { ID: harness.member.state.member, peerURLs: [name] }],
    );
  }
  for (const [method, request] of requests) await harness.ask(method, request);
  const stored = () => {
    const { auth, alarms, membership, mvcc } = harness.member.state;
    return [auth.userNames(), auth.roleNames(), new Set(alarms.list(0)), membership.list(), mvcc.revision];
  };
  const before = stored();
  await harness.stop();
  await harness.start();
  expect([stored(), harness.fatal]).toEqual([before, []]);
});
