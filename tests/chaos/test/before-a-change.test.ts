// What an operator checks before a change, on real members.
import { execFile } from "node:child_process";
import { copyFileSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { createClient } from "@quorate/client";
import {
  authorityExtensions,
  Cluster,
  eventually,
  isInstalled,
  issueCertificate,
  type MemberProcess,
  memberBinary,
} from "@quorate/tests-harness";
import { describe, expect, it, onTestFinished } from "vitest";
import { ChaosCluster, type ChaosMember } from "../src/index.js";

/** @returns the exit code, a space and the output. It does not block, because this process runs the peer proxies. */
function ctl(members: readonly MemberProcess[], ...words: string[]): Promise<string> {
  const endpoints = `--endpoints=${members.map(({ clientUrl }) => clientUrl)}`;
  return new Promise((resolve) => {
    execFile(join(dirname(memberBinary()), "quoratectl"), [endpoints, ...words], (error, stdout, stderr) =>
      resolve(`${error?.code ?? 0} ${stdout}${stderr}`),
    );
  });
}

const expectOutput = (run: () => Promise<string>, pattern: RegExp) =>
  eventually(async () => expect(await run()).toMatch(pattern), { everyMs: 1000 });

function scratch(): string {
  const directory = mkdtempSync(join(tmpdir(), "quorate-change-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  return directory;
}

it("member can-stop refuses the member that holds a cluster with a cut link together", async () => {
  await using cluster = await ChaosCluster.start({ size: 3 });
  const [m1, m2, m3] = cluster.members as [ChaosMember, ChaosMember, ChaosMember];
  const run = (...words: string[]) => ctl([m1.process, m2.process, m3.process], ...words);
  await cluster.moveLeader(m1);
  m2.proxy.cut("m3", "silent");
  m3.proxy.cut("m2", "silent");
  await expectOutput(() => run("member", "can-stop", "m1"), /^1 .*fault on the link between members m2 and m3/s);
  expect(await run("member", "can-stop", "m2", "--wait=1m")).toMatch(/^0 /);
  await m2.process.stop("SIGTERM");
  await expectOutput(() => run("put", "key", "value"), /^0 OK/);
  expect(await run("member", "can-stop", "m3")).toMatch(/^1 .*Member m2 does not respond/s);
});

it("member can-stop lets one of two voters stop only while the other can use the witness", async () => {
  await using cluster = await ChaosCluster.start({ size: 2 });
  const [m1, m2] = cluster.members as [ChaosMember, ChaosMember];
  const run = (...words: string[]) => ctl([m1.process, m2.process], ...words);
  expect(await run("member", "can-stop", "m1")).toMatch(/^1 .*Without a witness/s);
  const [store, moved] = [scratch(), join(scratch(), "moved")];
  await expectOutput(() => run("witness", "add", `file://${store}`), /^0 /);
  expect(await run("member", "can-stop", "m1", "--wait=1m")).toMatch(/^0 /);
  renameSync(store, moved);
  const withoutStore = await run("member", "can-stop", "m1");
  renameSync(moved, store);
  expect(withoutStore).toMatch(/^1 .*cannot use the witness/s);
  expect(await run("member", "can-stop", "m1", "--wait=1m")).toMatch(/^0 /);
  await cluster.kill(m1);
  expect(await run("member", "can-stop", "m2")).toMatch(/^1 /);
  await expectOutput(() => run("put", "key", "value"), /^0 OK/);
  expect(await run("member", "can-stop", "m2")).toMatch(/^1 .*Member m1 does not respond/s);
  expect(await run("member", "can-stop", "m1")).toMatch(/^0 .*m2 already serves alone/s);
});

it("diagnose names the settings that differ, and not two spellings of one value", async () => {
  const directory = scratch();
  const jwt = (name: string): string => {
    writeFileSync(join(directory, name), name);
    return `--auth-token=jwt,sign-method=HS256,priv-key=${join(directory, name)}`;
  };
  const flags = [
    ["--auto-compaction-retention=1", "--quota-backend-bytes=2147483648", jwt("first-secret")],
    ["--auto-compaction-retention=60m", "--election-timeout=2000", jwt("second-secret")],
    ["--auto-compaction-retention=1", "--auto-compaction-mode=revision", "--quota-backend-bytes=-1"],
  ];
  await using cluster = await new Cluster({ size: 3, optionsOf: (_, at) => ({ flags: flags[at] }) }).launch();
  await eventually(async () => {
    const output = await ctl(cluster.members, "diagnose", "--check");
    expect(output).toMatch(/^1 /);
    expect(output.match(/(?<=disagree on --).*/g)).toEqual([
      "quota-backend-bytes: 2147483648 at members m1 and m2; unlimited at member m3.",
      "election-timeout: 1000 at members m1 and m3; 2000 at member m2.",
      "auto-compaction-retention: 1h0m0s at members m1 and m2; 1 revisions at member m3.",
      expect.stringMatching(/^auth-token: jwt .* at member m1; jwt .* at member m2; simple at member m3.$/),
    ]);
  });
});

// `.ci/run tools` installs it.
describe.skipIf(!isInstalled("openssl"))("the rotation of a CA (needs openssl)", () => {
  /** Two CAs of one name. The new one issues through an intermediate, and `client` has the same subject under both. */
  function issueAll() {
    const directory = scratch();
    const path = (name: string): string => join(directory, name);
    const concatenate = (to: string, ...names: string[]): void =>
      writeFileSync(path(to), names.map((name) => readFileSync(path(name))).join(""));
    for (const name of ["old", "new"])
      issueCertificate(directory, name, { subject: "/CN=ca", issuer: name, extensions: authorityExtensions });
    issueCertificate(directory, "middle", { issuer: "new", extensions: authorityExtensions });
    for (const role of ["member", "client"]) {
      issueCertificate(directory, `old-${role}`, { subject: `/CN=${role}`, issuer: "old" });
      issueCertificate(directory, `new-${role}`, { subject: `/CN=${role}`, issuer: "middle" });
      concatenate(`new-${role}.crt`, `new-${role}.crt`, "middle.crt");
    }
    concatenate("both.crt", "old.crt", "new.crt");
    const pair = (prefix: string, name: string) => [
      `--${prefix}cert-file=${path(`${name}.crt`)}`,
      `--${prefix}key-file=${path(`${name}.key`)}`,
    ];
    return { path, pair };
  }

  it("shows who still depends on the old one", async () => {
    const { path, pair } = issueAll();
    const flags = [...pair("", "new-member"), `--trusted-ca-file=${path("both.crt")}`, "--front-threads=1"];
    await using cluster = await new Cluster({ size: 1, scheme: "https", flags }).launch();
    const tls = [`--cacert=${path("both.crt")}`, `--cert=${path("new-client.crt")}`, `--key=${path("new-client.key")}`];
    const list = () => ctl(cluster.members, ...tls, "certificates");
    const section = (...lines: string[]) =>
      new RegExp(`CN=ca \\(key \\w{8}\\)\n  Trusted in: --trusted-ca-file of m1\n  ${lines.join("\n  ")}`);
    await expectOutput(list, section("No member and no recent client uses it"));
    const read = (name: string) => readFileSync(path(name));
    const client = createClient({
      endpoints: cluster.members.map(({ clientUrl }) => clientUrl),
      tls: { ca: read("both.crt"), cert: read("old-client.crt"), key: read("old-client.key") },
    });
    onTestFinished(() => client.close());
    await client.text.put("key", "value");
    await expectOutput(list, section('Clients: +"CN=client" at m1 \\(connections: 1\\)'));
    expect(await list()).toMatch(section("Issued: +--cert-file of m1", "Clients: .*connections: 1"));
    client.close();
    await expectOutput(list, section('Clients: +"CN=client" at m1 \\(last connected 2'));
  });

  it.each(["peer-", "peer-client-"])("names a --%scert-file that was not reissued", async (prefix) => {
    const { path, pair } = issueAll();
    for (const type of ["crt", "key"]) copyFileSync(path(`old-member.${type}`), path(`m3.${type}`));
    const flagsOf = (name: string) => [
      ...(name === "m3" && prefix === "peer-" ? [] : pair("peer-", "new-member")),
      ...(name === "m3" ? pair(prefix, "m3") : []),
      `--peer-trusted-ca-file=${path("new.crt")}`,
      "--peer-client-cert-auth",
    ];
    const cluster = new Cluster({ size: 3, peerScheme: "https", optionsOf: (name) => ({ flags: flagsOf(name) }) });
    onTestFinished(() => cluster.dispose());
    await cluster.launch();
    const diagnose = () => ctl(cluster.members, "diagnose");
    // A member that has never joined has no name yet.
    await expectOutput(diagnose, /Members m1 and m2 refuse the certificate of member \w+: .*unknown authority/);
    expect(await diagnose()).not.toMatch(/firewall/);
    for (const type of ["crt", "key"]) copyFileSync(path(`new-member.${type}`), path(`m3.${type}`));
    await expectOutput(diagnose, /^0 (?!.*(refuse|reach))/s);
  });
});
