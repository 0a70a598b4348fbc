// Runs the README's quick start and what else depends on names and address families, on machines with different hosts files and IPv6
// settings. Each machine is a mount and network namespace of its own, so the default ports are free and nothing leaves it.
// Ends with "N passed, N failed, N skipped".
import { execFile, execFileSync, spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { checks } from "./hosts-files/checks.mjs";

const ipv4 = "127.0.0.1 localhost\n";
const ipv6 = "::1 localhost ip6-localhost ip6-loopback\n";
const machineMs = 300_000;

/** `settings` are files below /proc/sys/net/ipv6 that are set to 1. */
const machines = {
  "Debian's hosts file": {
    hosts: ipv4 + ipv6,
    settings: [],
    checks: ["quick start", "name-dependent tests", "peers by name"],
  },
  "::1 first, and bindv6only": {
    hosts: ipv6 + ipv4,
    settings: ["bindv6only"],
    checks: ["quick start", "name-dependent tests", "wildcard address and keepalives"],
  },
  "IPv4 only": {
    hosts: ipv4,
    settings: ["conf/all/disable_ipv6"],
    checks: ["quick start", "name-dependent tests", "wildcard address and keepalives"],
  },
};

const namespaces = ["--map-root-user", "--mount", "--net"];

/** Runs inside the namespaces, and prints a line for each check. */
async function runMachine(name) {
  const { hosts, settings, checks: names } = machines[name];
  const directory = mkdtempSync(join(tmpdir(), "hosts-files-"));
  process.once("exit", () => rmSync(directory, { recursive: true, force: true }));
  const hostsFile = join(directory, "hosts");
  writeFileSync(hostsFile, hosts);
  execFileSync("mount", ["--bind", hostsFile, "/etc/hosts"]);
  execFileSync("ip", ["link", "set", "lo", "up"]);
  for (const setting of settings) writeFileSync(`/proc/sys/net/ipv6/${setting}`, "1");
  for (const check of names) {
    const hasIpv6 = !settings.includes("conf/all/disable_ipv6");
    try {
      await checks[check]({ directory: mkdtempSync(join(directory, "check-")), hostsFile, hasIpv6 });
      console.log(`ok      ${name}: ${check}`);
    } catch (error) {
      console.log(`FAILED  ${name}: ${check}: ${error.message}${error.stdout ?? ""}`.replaceAll("\n", "\n    | "));
    }
  }
}

function findObstacle() {
  const probe = "mount --bind /etc/hosts /etc/hosts && ip link set lo up && echo 1 >/proc/sys/net/ipv6/bindv6only";
  const { status, stderr, error } = spawnSync("unshare", [...namespaces, "sh", "-c", probe], { encoding: "utf8" });
  return status === 0 ? undefined : (error?.message ?? stderr.trim());
}

async function runAll() {
  const total = Object.values(machines).flatMap((machine) => machine.checks).length;
  const obstacle = findObstacle();
  if (obstacle !== undefined) {
    console.log(`SKIPPED: other hosts files need unshare, ip, IPv6 and permission to create namespaces: ${obstacle}`);
    console.log(`0 passed, 0 failed, ${total} skipped`);
    return;
  }
  const runs = Object.keys(machines).map((name) =>
    promisify(execFile)("unshare", [...namespaces, process.execPath, import.meta.filename, name], {
      timeout: machineMs,
    }).then(
      ({ stdout }) => stdout,
      (error) => `${error.stdout}FAILED  ${name}: ${error.message}\n`,
    ),
  );
  const output = (await Promise.all(runs)).join("");
  const passed = output.match(/^ok /gm)?.length ?? 0;
  console.log(`${output}${passed} passed, ${total - passed} failed, 0 skipped`);
  process.exitCode = passed === total ? 0 : 1;
}

const [, , machine] = process.argv;
// The name of a machine changes /etc/hosts, so it is taken only in namespaces that this program has made.
if (machine !== undefined && process.env.HOSTS_FILES_PARENT === String(process.ppid)) await runMachine(machine);
else {
  process.env.HOSTS_FILES_PARENT = String(process.pid);
  await runAll();
}
