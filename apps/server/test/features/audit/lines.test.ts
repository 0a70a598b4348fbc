import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { SimulatedRandom } from "@quorate/testkit";
import { MemberProcess, metricTotal, until } from "@quorate/tests-harness";
import { expect, onTestFinished, test } from "vitest";
import { auditedMember, base64, protocols, readLines } from "./audited-member.js";

const password = "correct horse";

test("requests, refusals and logins have a line with their user and outcome, over each protocol", async () => {
  const { member, path, send, lineOf, enableAuth } = await auditedMember();
  const { root, app } = await enableAuth(password);
  const denied = { outcome: "PermissionDenied", error: "etcdserver: permission denied" };
  const [key, secret] = [base64("/app/é"), base64("/secret")];
  for (const protocol of protocols) {
    const line = async (name: string, request: object | string, token?: string) =>
      lineOf(await send(name, request, { protocol, token }));
    const put = await send("KV/Put", { key, value: base64("red") }, { protocol, token: app });
    const revision = Number(JSON.parse(put.body).header.revision);
    expect(await lineOf(put)).toEqual({
      ...{ time: expect.stringMatching(/^\d{4}-.*Z$/), member: "default", user: "app", address: put.address },
      ...{ method: "KV/Put", write: [{ key: "/app/é" }], revision, outcome: "OK" },
    });
    expect(await line("KV/Range", { key: secret }, app)).toMatchObject({ user: "app", ...denied });
    expect(await line("KV/Range", { key }, "forged.1")).toMatchObject({ user: "", outcome: "Unauthenticated" });
    expect(await line("Watch/Watch", { create_request: { key } }, app)).toMatchObject({ revision, outcome: "OK" });
    expect(await line("Watch/Watch", { create_request: { key: secret } }, app)).toMatchObject({
      read: [{ key: "/secret" }],
      ...denied,
    });
    expect(await line("Election/Observe", { name: secret }, app)).toMatchObject({ outcome: "Unknown" });
    expect(await line("Auth/Authenticate", { name: "app", password })).toMatchObject({ user: "app", outcome: "OK" });
    expect(await line("Auth/Authenticate", { name: "root", password: "guess" })).toMatchObject({
      ...{ user: "", request: { name: "root" } },
      error: "etcdserver: authentication failed, invalid user ID or password",
    });
    expect(await line("Maintenance/Snapshot", {}, root)).toMatchObject({
      read: [{ key: "", range_end: "\u{10ffff}" }],
      outcome: "OK",
    });
    if (protocol === "json")
      expect(await line("KV/Put", '{"value": "not base64!"}')).toMatchObject({ outcome: "InvalidArgument" });
  }
  // Each watcher of a stream gets its own outcome, although events come between the responses.
  const creates = [key, secret, key].map((key) => JSON.stringify({ create_request: { key, start_revision: 1 } }));
  const { address } = await send("Watch/Watch", creates.join(""), { protocol: "json", token: app });
  const outcomes = () => readLines(path).flatMap((line) => (line.address === address ? line.outcome : []));
  await expect.poll(outcomes).toEqual(["OK", "PermissionDenied", "OK"]);
  // This request revokes its own token.
  const changed = await send("Auth/UserChangePassword", { name: "root", password: "another" }, { token: root });
  expect(await lineOf(changed)).toMatchObject({ user: "root", request: { name: "root" }, outcome: "OK" });
  expect(statSync(path).mode & 0o777).toBe(0o600);
  const written = await metricTotal([member.clientUrl], "quorate_audit_lines_total");
  await member.stop("SIGTERM");
  const lines = readLines(path);
  expect(lines.flatMap(({ event }) => event ?? [])).toEqual(["start", "stop"]);
  // Neither the end of a stream nor its later responses add a line.
  expect(new Set(lines.flatMap(({ address }) => address ?? [])).size).toBe(lines.length - 2 - (creates.length - 1));
  expect(written).toBe(lines.length - 2);
  for (const hidden of [password, "guess", "another", "not base64", root, app])
    expect(readFileSync(path, "utf8")).not.toContain(hidden);
});

test("the settings narrow the log at once, but never hide their own change", async () => {
  const { path, send, lineOf, enableAuth } = await auditedMember();
  const { root, app } = await enableAuth(password);
  const change = (name: string, value: string) => send("Settings/Change", { set: [{ name, value }] }, { token: root });
  for (const invalid of [" , ", "a,".repeat(65)])
    expect(await lineOf(await change("audit-log-prefixes", invalid))).toMatchObject({ outcome: "InvalidArgument" });
  await change("audit-log-prefixes", "/app/s/");
  expect(await lineOf(await change("audit-log-exclude-users", "root"))).toMatchObject({
    user: "root",
    request: { set: [{ name: "audit-log-exclude-users", value: "root" }] },
  });
  const start = readLines(path).length;
  await send("KV/Range", { key: base64("/app/s/1") }, { token: root });
  await send("KV/Range", { key: base64("/app/a"), range_end: base64("/app/s/") }, { token: app });
  const last = await lineOf(
    await send("KV/Range", { key: base64("/app/a"), range_end: base64("/app0") }, { token: app }),
  );
  expect(readLines(path).slice(start)).toEqual([last]);
});

test("a response that is sent in chunks has a line with its revision", async () => {
  const { send, lineOf } = await auditedMember();
  const value = base64(new SimulatedRandom(1).bytes(1_000_000));
  for (let i = 0; i < 5; i++) await send("KV/Put", { key: base64(`large/${i}`), value });
  const answer = await send("KV/Range", { key: base64("large/"), range_end: base64("large0") });
  expect(await lineOf(answer)).toMatchObject({ revision: 6, outcome: "OK" });
});

test.each([
  ["full", "/dev/full"],
  ["hung", "pipe"],
])("a member whose audit disk is %s serves, counts what it drops, and stops", async (kind, name) => {
  const directory = mkdtempSync(join(tmpdir(), "quorate-audit-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  // A write to a pipe that nobody reads never returns.
  const path = kind === "hung" ? join(directory, name) : name;
  if (kind === "hung") execFileSync("mkfifo", [path]);
  const { member, send } = await auditedMember([`--audit-log=${path}`]);
  const success = Array.from({ length: 128 }, (_, i) => ({ request_range: { key: base64(`${i}`.padEnd(512, "\0")) } }));
  await until(
    "a dropped line",
    async () => {
      expect((await send("KV/Txn", { success })).body).toContain('"succeeded":true');
      return member.log.includes("dropped lines of the audit log");
    },
    { everyMs: 0, failsOnError: true },
  );
  expect(await metricTotal([member.clientUrl], 'quorate_audit_lines_total{result="dropped"}')).toBeGreaterThan(0);
  await member.stop("SIGTERM");
  expect(member.log).toContain("stopped before the audit log was complete");
  expect(member.log).not.toContain("graceful stop takes too long");
});

test("a member does not start with an audit log that it cannot open", async () => {
  await using member = await MemberProcess.prepare({ flags: ["--audit-log=."] });
  member.explain(/cannot open the audit log/);
  member.start();
  expect((await member.exit).code).toBe(1);
  expect(member.log).toMatch(/cannot open the audit log.*is a directory/);
});
