// Runs real clients against three members with TLS and auth, and kills each member once. Arguments: names of clients, all when absent.
import { report, skip } from "@quorate/tests-harness";
import { commonChecks, goChecks, readReport } from "./checks.js";
import { ClientProgram } from "./client-program.js";
import { clusterClients } from "./programs.js";
import { SecureCluster } from "./secure-cluster.js";

/** Members forget a token that nobody has used for so long. The programs are told, and stay silent for longer than that. */
const tokenTtlSeconds = 8;
const programWithinMs = 400_000;

const wanted = process.argv.slice(2);
const commands = new Map<string, readonly string[]>();
for (const { name, prepare } of clusterClients) {
  if (wanted.length > 0 && !wanted.includes(name)) continue;
  try {
    const started = performance.now();
    const prepared = prepare();
    if (prepared.kind === "ready") {
      commands.set(name, prepared.command);
      console.log(`${name}: built in ${Math.round((performance.now() - started) / 1000)} s`);
    } else skip(name, prepared.reason);
  } catch (error) {
    report(name, String(error));
  }
}

if (commands.size > 0) {
  await using cluster = await SecureCluster.launch({ users: [...commands.keys()], tokenTtlSeconds });
  const endpoints = cluster.members.map(({ clientUrl }) => clientUrl).join(",");
  const programs = [...commands].map(([name, command]) => {
    const words = [endpoints, cluster.certificates.ca, name, `${name}-password`, String(tokenTtlSeconds)];
    return new ClientProgram(name, [...command, ...words], programWithinMs);
  });
  try {
    // Each member is killed once, so that whichever one serves a watch is lost.
    for (const member of cluster.members) {
      await Promise.all(programs.map((program) => program.paused()));
      await member.stop("SIGKILL");
      for (const program of programs) program.resume();
      await Promise.all(programs.map((program) => program.paused()));
      await cluster.restart(member);
      for (const program of programs) program.resume();
    }
    await Promise.all(programs.map((program) => program.paused()));
  } finally {
    for (const program of programs) program.kill();
  }
  for (const { name, lines } of programs) {
    const result = readReport(lines, name === "go" ? [...commonChecks, ...goChecks] : commonChecks);
    for (const one of result.passed) report(`${name}: ${one}`);
    for (const one of result.skipped) skip(`${name}: ${one}`, "not supported");
    for (const one of result.failures) report(name, one);
  }
}
