// Installs the packed client with Bun and Deno from npm, and runs the same application on both and on Node, with and without TLS.
// Arguments: the runtimes to test; all when absent.
import assert from "node:assert/strict";
import { appendFileSync, copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type ClientOptions, createClient } from "@quorate/client";
import {
  authorityExtensions,
  Background,
  check,
  issueCertificate,
  MemberProcess,
  makeCertificates,
} from "@quorate/tests-harness";
import { npmInstall } from "../../../scripts/packs/checks/context.ts";
import { packPackages } from "../../../scripts/packs/pack-packages.ts";
import type { Scenario } from "./scenarios.ts";

/** The client's README names these versions. */
const packages = ["bun@1.5.0", "deno@2.9.10"];
const scenarioMsMax = 90_000;

// This ignores TMPDIR, which may be /dev/shm, because Deno reads below /dev only with --allow-all.
const project = mkdtempSync("/tmp/client-runtimes-");
process.once("exit", () => rmSync(project, { recursive: true, force: true }));
const inProject = (name: string): string => join(project, name);
const file = (name: string) => ({ file: inProject(name) });

const runtimes: Record<string, string[]> = {
  node: [process.execPath],
  bun: [inProject("node_modules/.bin/bun"), "--no-install"],
  deno: [inProject("node_modules/.bin/deno"), "run", "--allow-net", "--allow-env", "--allow-read", "--allow-sys"],
};
const wanted = process.argv.length > 2 ? process.argv.slice(2) : Object.keys(runtimes);
for (const runtime of wanted) assert.ok(runtime in runtimes, `unknown runtime ${runtime}`);

writeFileSync(inProject("package.json"), '{ "private": true, "type": "module" }');
copyFileSync(join(import.meta.dirname, "scenarios.ts"), inProject("scenarios.ts"));
await npmInstall(project, [...(await packPackages(["client"], project)), ...packages]);

makeCertificates(project);
issueCertificate(project, "client");
issueCertificate(project, "stranger", { issuer: "stranger", extensions: authorityExtensions });
issueCertificate(project, "intermediate", { extensions: authorityExtensions });
issueCertificate(project, "chained", { issuer: "intermediate" });
appendFileSync(inProject("chained.crt"), readFileSync(inProject("intermediate.crt")));

function launchWithTls(name: string, ...flags: string[]): Promise<MemberProcess> {
  const identity = [`--cert-file=${inProject(`${name}.crt`)}`, `--key-file=${inProject(`${name}.key`)}`];
  return MemberProcess.launch({ scheme: "https", flags: [...identity, ...flags] });
}
await using plain = await MemberProcess.launch();
await using secure = await launchWithTls("member");
await using chained = await launchWithTls("chained");
await using mutual = await launchWithTls(
  "member",
  "--client-cert-auth",
  `--trusted-ca-file=${inProject("authority.crt")}`,
);
await using guarded = await MemberProcess.launch();

const credentials = { user: "root", password: crypto.randomUUID() };
{
  await using admin = createClient({ endpoints: guarded.clientUrl });
  await admin.auth.addUser(credentials.user, credentials.password);
  await admin.auth.grantRole(credentials.user, "root");
  await admin.auth.enable();
}

type Case = Readonly<{
  name: string;
  scenario: Scenario;
  member: MemberProcess;
  options?: Omit<ClientOptions, "endpoints">;
  env?: NodeJS.ProcessEnv;
  prints?: RegExp;
}>;

const ca = file("authority.crt");
const usual: Scenario[] = ["keys and transactions", "large messages", "leases and locks", "a watch across a restart"];
const accepted = (name: string, member: MemberProcess, options: Case["options"] = {}): Case => {
  return { name, scenario: "one write", member, options };
};
const refused = (name: string, member: MemberProcess, options: Case["options"], prints: RegExp): Case => {
  return { name, scenario: "a refused write", member, options: { ...options, attemptsMax: 2 }, prints };
};
const cases: Case[] = [
  ...usual.map((scenario) => ({ name: `${scenario} without TLS`, scenario, member: plain })),
  ...usual.map((scenario) => ({ name: `${scenario} with TLS`, scenario, member: secure, options: { tls: { ca } } })),
  accepted("a login", guarded, { credentials }),
  accepted("a client certificate", mutual, { tls: { ca, cert: file("client.crt"), key: file("client.key") } }),
  accepted("an intermediate CA", chained, { tls: { ca } }),
  accepted("insecureSkipVerify", secure, { tls: { insecureSkipVerify: true } }),
  { ...accepted("a CA in SSL_CERT_FILE", secure), env: { SSL_CERT_FILE: ca.file } },
  refused("a server of another CA is refused", secure, { tls: { ca: file("stranger.crt") } }, /failed to verify/),
  refused("a server that the system does not trust is refused", secure, {}, /failed to verify/),
  refused("a server with another name is refused", secure, { tls: { ca, serverName: "other.test" } }, /other\.test/),
  refused("a client without a certificate is refused", mutual, { tls: { ca } }, /No connection established/),
];

/** The program must also exit by itself, which shows that closing the client has left no socket or timer. */
async function run(runtime: string, { scenario, member, options, env, prints }: Case): Promise<void> {
  const words = ["scenarios.ts", scenario, JSON.stringify({ endpoints: member.clientUrl, ...options })];
  const offline = { HOME: project, DENO_NO_UPDATE_CHECK: "1", DO_NOT_TRACK: "1", NO_COLOR: "1" };
  await using program = new Background([...(runtimes[runtime] ?? []), ...words], {
    cwd: project,
    env: { ...offline, ...env },
  });
  using _limit = setTimeout(() => program.signal("SIGKILL"), scenarioMsMax);
  if (scenario === "a watch across a restart") {
    await program.printed("watching");
    await member.stop("SIGKILL");
    member.start();
    await member.waitForPort(member.clientPort);
  }
  assert.equal(await program.ended, 0, program.log);
  assert.ok(program.lines.includes("passed"), program.log);
  if (prints !== undefined) assert.match(program.log, prints);
}

for (const runtime of wanted) {
  for (const one of cases) await check(`${runtime}: ${one.name}`, () => run(runtime, one));
}
