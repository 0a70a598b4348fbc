// Runs CoreDNS unchanged on three members with TLS and auth: what is written with quoratectl is asked for over DNS.
import { deepStrictEqual, rejects } from "node:assert/strict";
import { execFile } from "node:child_process";
import { Resolver } from "node:dns/promises";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { commandDirectory, SecureCluster } from "@quorate/tests-compat";
import {
  check,
  findFreePort,
  isInstalled,
  type MemberProcess,
  ProgramProcess,
  skip,
  until,
} from "@quorate/tests-harness";

const run = promisify(execFile);
const commandWithinMs = 60_000;
/** Node repeats a question sooner than after `timeout` when earlier answers were fast. Six tries outlast an election. */
const request = { timeout: 5_000, tries: 6 };
const startWithinMs = 60_000;
const responsesWanted = 100;

if (isInstalled("coredns")) await main();
else skip("coredns");

async function main(): Promise<void> {
  const directory = mkdtempSync(join(tmpdir(), "quorate-coredns-"));
  try {
    await using cluster = await SecureCluster.launch({ users: ["dns"] });
    await quoratectl(cluster, "role", "grant-permission", "dns", "--prefix=true", "read", "/skydns/");
    const port = await findFreePort();
    const program = startCoreDns(cluster, directory, port);
    try {
      await program.waitForPort(port, startWithinMs);
      const resolver = new Resolver(request);
      resolver.setServers([`127.0.0.1:${port}`]);
      await checkRecords(cluster, resolver);
      await checkChanges(cluster, resolver);
      await checkLeader(cluster, resolver);
    } finally {
      if (process.env.PROGRAM_LOGS === "1") process.stderr.write(program.log);
      await program.stop("SIGKILL");
    }
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

/** Starts CoreDNS for two zones. It knows no other name server, so no question leaves this machine. */
function startCoreDns(cluster: SecureCluster, directory: string, port: number): ProgramProcess {
  const corefile = `.:${port} {
  bind 127.0.0.1
  errors
  etcd quorate.test 10.in-addr.arpa {
    path /skydns
    endpoint ${cluster.members.map(({ clientUrl }) => clientUrl).join(" ")}
    credentials dns dns-password
    tls ${cluster.certificates.ca}
  }
}
`;
  writeFileSync(join(directory, "Corefile"), corefile);
  const program = new ProgramProcess({ program: "coredns", words: ["-conf", "Corefile"], directory });
  program.start();
  return program;
}

async function quoratectl(cluster: SecureCluster, ...words: string[]): Promise<string> {
  const flags = [
    `--endpoints=${cluster.members.map(({ clientUrl }) => clientUrl).join(",")}`,
    `--cacert=${cluster.certificates.ca}`,
    "--user=root:root-password",
  ];
  const program = join(commandDirectory(), "quoratectl");
  return (await run(program, [...flags, ...words], { timeout: commandWithinMs })).stdout;
}

type DnsRecord = Readonly<Record<string, string | number | boolean>>;

/** @param records by name as a path, from the top: "test/quorate/www" */
async function put(cluster: SecureCluster, records: Readonly<Record<string, DnsRecord>>, lease = "0"): Promise<void> {
  const puts = Object.entries(records).map(([name, record]) =>
    quoratectl(cluster, "put", `--lease=${lease}`, `/skydns/${name}`, JSON.stringify(record)),
  );
  await Promise.all(puts);
}

async function checkRecords(cluster: SecureCluster, resolver: Resolver): Promise<void> {
  await check("addresses: A, AAAA, several of one name, and by wildcard", async () => {
    await put(cluster, {
      "test/quorate/web/a": { host: "10.0.0.1" },
      "test/quorate/web/b": { host: "10.0.0.2" },
      "test/quorate/web/c": { host: "fd00::3" },
    });
    deepStrictEqual(await resolver.resolve4("a.web.quorate.test"), ["10.0.0.1"]);
    deepStrictEqual((await resolver.resolve4("web.quorate.test")).sort(), ["10.0.0.1", "10.0.0.2"]);
    deepStrictEqual((await resolver.resolve4("*.quorate.test")).sort(), ["10.0.0.1", "10.0.0.2"]);
    deepStrictEqual(await resolver.resolve6("web.quorate.test"), ["fd00::3"]);
  });
  await check("names: CNAME and PTR", async () => {
    await put(cluster, {
      "test/quorate/alias": { host: "a.web.quorate.test" },
      "arpa/in-addr/10/0/0/1": { host: "a.web.quorate.test" },
    });
    deepStrictEqual(await resolver.resolveCname("alias.quorate.test"), ["a.web.quorate.test"]);
    deepStrictEqual(await resolver.resolve4("alias.quorate.test"), ["10.0.0.1"]);
    deepStrictEqual(await resolver.reverse("10.0.0.1"), ["a.web.quorate.test"]);
  });
  await check("services: SRV, MX and TXT", async () => {
    const host = "a.web.quorate.test";
    await put(cluster, {
      "test/quorate/_tcp/_api/1": { host, port: 8080, priority: 20 },
      "test/quorate/post/1": { host, mail: true, priority: 30 },
      "test/quorate/note": { text: "longer than a word" },
    });
    const [service] = await resolver.resolveSrv("_api._tcp.quorate.test");
    // Only newer versions of Node name the type of a record.
    deepStrictEqual({ type: "SRV", ...service }, { type: "SRV", name: host, port: 8080, priority: 20, weight: 100 });
    const exchanges = (await resolver.resolveMx("post.quorate.test")).map((record) => ({ type: "MX", ...record }));
    deepStrictEqual(exchanges, [{ type: "MX", exchange: host, priority: 30 }]);
    deepStrictEqual(await resolver.resolveTxt("note.quorate.test"), [["longer than a word"]]);
  });
}

async function checkChanges(cluster: SecureCluster, resolver: Resolver): Promise<void> {
  const changing = "test/quorate/changing";
  const ask = () => resolver.resolve4("changing.quorate.test");
  await check("a name that nobody has written", () => rejects(ask, { code: "ENOTFOUND" }));
  // CoreDNS reads linearizably, so the next answer has to be the new one.
  await check("a changed and a deleted record, at once", async () => {
    for (const host of ["10.0.1.1", "10.0.1.2"]) {
      await put(cluster, { [changing]: { host } });
      deepStrictEqual(await ask(), [host]);
    }
    await quoratectl(cluster, "del", `/skydns/${changing}`);
    await rejects(ask, { code: "ENOTFOUND" });
  });
  await check("a record ends with its lease", async () => {
    // The lease must outlast the start of the next command, which takes seconds on a busy machine.
    const [, lease = ""] = /^lease (\w+) granted/.exec(await quoratectl(cluster, "lease", "grant", "15")) ?? [];
    await put(cluster, { [changing]: { host: "10.0.2.1" } }, lease);
    deepStrictEqual(await ask(), ["10.0.2.1"]);
    await until("the end of the record", () =>
      ask().then(
        () => undefined,
        (error: NodeJS.ErrnoException) => error.code === "ENOTFOUND" || undefined,
      ),
    );
  });
  await check("no answer without the right to read, and answers once it is back", async () => {
    await put(cluster, { [changing]: { host: "10.0.3.1" } });
    await quoratectl(cluster, "role", "revoke-permission", "dns", "--prefix=true", "/skydns/");
    await rejects(ask, { code: "ESERVFAIL" });
    await quoratectl(cluster, "role", "grant-permission", "dns", "--prefix=true", "read", "/skydns/");
    deepStrictEqual(await ask(), ["10.0.3.1"]);
  });
}

async function checkLeader(cluster: SecureCluster, resolver: Resolver): Promise<void> {
  const ask = async () => deepStrictEqual(await resolver.resolve4("a.web.quorate.test"), ["10.0.0.1"]);
  await check("every question is answered while the leader is killed", async () => {
    const killed = (await leaderOf(cluster)).stop("SIGKILL");
    for (let responses = 0; responses < responsesWanted; responses++) await ask();
    await killed;
    for (let responses = 0; responses < responsesWanted; responses++) await ask();
  });
}

async function leaderOf(cluster: SecureCluster): Promise<MemberProcess> {
  const lines = (await quoratectl(cluster, "endpoint", "status")).split("\n");
  const leader = cluster.members.find(({ clientUrl }) =>
    lines.some((line) => line.startsWith(clientUrl) && line.includes(", true, ")),
  );
  if (leader === undefined) throw new Error(`no member leads:\n${lines.join("\n")}`);
  return leader;
}
