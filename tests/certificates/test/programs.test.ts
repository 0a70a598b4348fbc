import { execFile } from "node:child_process";
import { copyFileSync, existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { findFreePort, memberBinary, ProgramProcess, until } from "@quorate/tests-harness";
import { expect, onTestFinished, test } from "vitest";
import { makeChain } from "../src/chains.js";
import { element, hex, name, oid, pem, sequence, time } from "../src/der.js";
import { authority } from "../src/plan.js";
import { type Variation, variations } from "../src/variations.js";

const bin = dirname(memberBinary());

function variation(title: string): Variation {
  const found = variations.find((one) => one.title === title);
  if (found === undefined) throw new Error(`no variation is called ${title}`);
  return found;
}

const unusedWeakRoot: Variation = {
  title: "",
  apply: ({ trusted }) => trusted.push({ ...authority("old", 7), keyType: "rsa1024" }),
};

function writeFiles(...changes: Variation[]) {
  const directory = mkdtempSync(join(tmpdir(), "quorate-certificates-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const { presented, trusted, key } = makeChain({ intermediates: 1, variations: changes });
  const write = (name: string, text: string | Buffer): string => {
    writeFileSync(join(directory, name), text);
    return join(directory, name);
  };
  return {
    data: join(directory, "data"),
    cert: write("member.crt", pem(presented)),
    key: write("member.key", key.export({ type: "pkcs8", format: "pem" })),
    ca: write("ca.crt", pem(trusted)),
  };
}

async function memberOf({ data, cert, key, ca }: ReturnType<typeof writeFiles>) {
  const [client, peer] = [`https://127.0.0.1:${await findFreePort()}`, `https://127.0.0.1:${await findFreePort()}`];
  const flags = [
    ...[`--data-dir=${data}`, `--listen-client-urls=${client}`, `--advertise-client-urls=${client}`],
    ...[`--listen-peer-urls=${peer}`, `--initial-advertise-peer-urls=${peer}`, `--initial-cluster=default=${peer}`],
    ...["--", "--peer-"].flatMap((port) => [
      `${port}cert-file=${cert}`,
      `${port}key-file=${key}`,
      `${port}trusted-ca-file=${ca}`,
    ]),
  ];
  return { client, peer, flags };
}

/** Runs a program to its end. */
function run(program: string, flags: string[]): Promise<{ code?: number; stdout: string; stderr: string }> {
  return promisify(execFile)(join(bin, program), flags, { timeout: 60_000 }).catch((error) => error);
}

const migrating = ["--migrate-from-etcd"];

/** Writes the first record of a log of etcd, by which a member recognizes its data directory. */
function writeEtcdLog(data: string): void {
  mkdirSync(join(data, "member/wal"), { recursive: true });
  const record = Buffer.from("04000000000000840804100000000000", "hex");
  writeFileSync(join(data, "member/wal/0000000000000000-0000000000000000.wal"), record);
}

test.each<[string, Variation[], string[], RegExp]>([
  ["its own weak key", [variation("leaf: rsa1024")], [], /member\.crt: .*weak key \(RSA, 1024 bits\): reissue it/],
  ["only a weak authority", [variation("root: rsa1024")], [], /ca\.crt: .*CN=root.*weak key .*reissue it/],
  ["any weak authority in a migration", [unusedWeakRoot], migrating, /ca\.crt: .*CN=old.*weak key .*reissue it/],
  [
    "a violated constraint in a migration",
    [variation("issuer: permits another directory name")],
    migrating,
    /member\.crt: .*constrains directory names.*reissued/,
  ],
  [
    "a key usage that fails in TLS 1.2 in a migration",
    [variation("leaf: key usage: encipherment")],
    [...migrating, "--tls-max-version=TLS1.2"],
    /member\.crt: .*TLS 1\.2: reissue it/,
  ],
])("a member refuses %s before it touches its data", async (_, changes, more, message) => {
  const files = writeFiles(...changes);
  const isMigration = more.includes("--migrate-from-etcd");
  if (isMigration) writeEtcdLog(files.data);
  const { code, stderr } = await run("quorate", [...(await memberOf(files)).flags, ...more]);
  expect(stderr).toMatch(message);
  expect([code, existsSync(isMigration ? join(files.data, "member/lock") : files.data)]).toEqual([1, false]);
});

test("a member serves with an unused weak authority; the CLI reads its certificates and names an expired one", async () => {
  const files = writeFiles(unusedWeakRoot, variation("leaf: nsCertType=server"));
  const { client, flags } = await memberOf(files);
  const member = new ProgramProcess({ program: join(bin, "quorate"), words: flags, directory: tmpdir() });
  member.start();
  onTestFinished(async () => void (await member.stop("SIGKILL")));
  const ask = ({ cert, key }: typeof files, ...words: string[]) =>
    run("quoratectl", [`--endpoints=${client}`, `--cacert=${files.ca}`, `--cert=${cert}`, `--key=${key}`, ...words]);
  await until("the member to serve", async () => (await ask(files, "put", "key", "value")).stdout === "OK\n", {
    withinMs: 300_000,
  });
  expect(member.log).toMatch(/connections that need this certificate may fail.*CN=old/);
  expect((await ask(files, "--dial-timeout=60s", "--command-timeout=60s", "migration", "check")).stdout).toMatch(
    /^ok +certificates/m,
  );
  const expired = writeFiles(variation("leaf: expired"));
  // The CLI tries until its timeout, which on a busy machine can come before the first handshake ends.
  await expect
    .poll(async () => (await ask(expired, "--command-timeout=3s", "get", "key")).stderr)
    .toMatch(/the client certificate \S*CN=member\S* expired at/);
});

/** Starts a member, and waits until it serves a client that has the same files. */
async function serving(files: ReturnType<typeof writeFiles>, client: string, words: string[]) {
  const member = new ProgramProcess({ program: join(bin, "quorate"), words, directory: tmpdir() });
  member.start();
  onTestFinished(async () => void (await member.stop("SIGKILL")));
  const flags = [`--endpoints=${client}`, `--cacert=${files.ca}`, `--cert=${files.cert}`, `--key=${files.key}`];
  const ask = (...command: string[]) => run("quoratectl", [...flags, ...command]);
  await until("the member to serve", async () => (await ask("put", "key", "value")).stdout === "OK\n", {
    withinMs: 300_000,
  });
  return { member, ask };
}

test("--migrate-from-etcd does not stop a new or restarted member without etcd for an unused weak authority", async () => {
  const files = writeFiles(unusedWeakRoot);
  const { client, flags } = await memberOf(files);
  await (await serving(files, client, [...flags, ...migrating])).member.stop();
  const { member } = await serving(files, client, [...flags, ...migrating]);
  expect(member.log).toMatch(/connections that need this certificate may fail.*CN=old/);
});

test("a revoked certificate is refused also if its serial number is negative", async () => {
  const files = writeFiles(variation("leaf: negative serial number"));
  const list = join(files.data, "../revoked.crl");
  const revoke = (serial: string): void => {
    const entry = sequence(element(0x02, hex(serial)), time(0));
    writeFileSync(list, sequence(sequence(sequence(), name(["root"]), time(0), sequence(entry))));
  };
  revoke("7f7fff");
  const { client, flags } = await memberOf(files);
  const { member, ask } = await serving(files, client, [...flags, `--client-crl-file=${list}`]);
  revoke("8001");
  await until("the refusal", async () => {
    expect((await ask("--command-timeout=2s", "get", "key")).stdout).toBe("");
    return member.log.includes("certificate serial 8001 revoked");
  });
});

test("the proxy refuses a certificate whose common name shares its part of the subject", async () => {
  const attribute = (id: string, text: string) => sequence(oid(id), element(0x0c, text));
  const subject = sequence(element(0x31, attribute("2.5.4.10", "x"), attribute("2.5.4.3", "root")));
  const { cert, key, ca } = writeFiles({ title: "", apply: ({ leaf }) => Object.assign(leaf, { subject }) });
  const [own, member] = [await findFreePort(), await findFreePort()];
  const places = [`--listen-addr=127.0.0.1:${own}`, `--endpoints=127.0.0.1:${member}`];
  const { stderr } = await run("quorate", [
    "grpc-proxy",
    "start",
    ...places,
    `--cert=${cert}`,
    `--key=${key}`,
    `--cacert=${ca}`,
  ]);
  expect(stderr).toContain("cert has non empty Common Name (root)");
});

test("a running proxy and a running watch connect once their expired certificate is renewed", async () => {
  const subject = sequence(element(0x31, sequence(oid("2.5.4.10"), element(0x0c, "application"))));
  const nameless: Variation = { title: "", apply: ({ leaf }) => Object.assign(leaf, { subject }) };
  const [valid, own] = [writeFiles(nameless), writeFiles(nameless, variation("leaf: expired"))];
  const { client, flags } = await memberOf(valid);
  const { member } = await serving(valid, client, flags);
  const tls = [`--endpoints=${client}`, `--cacert=${valid.ca}`, `--cert=${own.cert}`, `--key=${own.key}`];
  const start = (program: string, ...words: string[]) => {
    const running = new ProgramProcess({ program: join(bin, program), words, directory: tmpdir() });
    running.start();
    onTestFinished(async () => void (await running.stop("SIGKILL")));
    return running;
  };
  const watch = ["--command-timeout=5m", "watch", "--rev=1", "key"];
  const direct = start("quoratectl", ...tls, ...watch);
  await until("the refusal", () => /rejected connection.*expired/.test(member.log));
  const address = `127.0.0.1:${await findFreePort()}`;
  const proxy = start("quorate", "grpc-proxy", "start", `--listen-addr=${address}`, ...tls);
  await until("the proxy", () => proxy.log.includes("started gRPC proxy"));
  copyFileSync(valid.cert, own.cert);
  copyFileSync(valid.key, own.key);
  const proxied = start("quoratectl", `--endpoints=${address}`, ...watch);
  await until("the events", () => [direct, proxied].every(({ log }) => log.includes("key\nvalue")));
  expect((await run("quoratectl", [`--endpoints=${address}`, "--command-timeout=60s", "get", "key"])).stdout).toBe(
    "key\nvalue\n",
  );
});
