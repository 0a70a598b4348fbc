// Runs the README's quick start and what else depends on names and address families, on machines with different hosts files and IPv6
// settings. Each machine is a mount and network namespace of its own, so the default ports are free and nothing leaves it.
import { spawn, spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { once } from "node:events";
import { check, report, skip } from "@quorate/tests-harness";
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

/** Arguments of `unshare` that make a machine and run a command in it. */
function machineWords({ hostsFile, settings }, command) {
  const steps = [
    'mount --bind "$0" /etc/hosts',
    "ip link set lo up",
    ...settings.map((setting) => `echo 1 >/proc/sys/net/ipv6/${setting}`),
    'exec "$@"',
  ];
  return ["--map-root-user", "--mount", "--net", "sh", "-c", steps.join(" && "), hostsFile, ...command];
}

/** Runs inside a machine. */
async function runChecks(name, hostsFile) {
  const { settings, checks: names } = machines[name];
  const hasIpv6 = !settings.includes("conf/all/disable_ipv6");
  for (const title of names) {
    const directory = mkdtempSync(join(dirname(hostsFile), "check-"));
    await check(`${name}: ${title}`, () => checks[title]({ directory, hostsFile, hasIpv6 }));
  }
}

async function runMachine(name) {
  const { hosts, settings } = machines[name];
  const directory = mkdtempSync(join(tmpdir(), "hosts-files-"));
  const hostsFile = join(directory, "hosts");
  writeFileSync(hostsFile, hosts);
  const words = machineWords({ hostsFile, settings }, [process.execPath, import.meta.filename, name, hostsFile]);
  const [status] = await once(spawn("unshare", words, { stdio: "inherit", timeout: machineMs }), "exit");
  if (status !== 0) report(name, `it ended with ${status}`);
  rmSync(directory, { recursive: true, force: true });
}

function findObstacle() {
  const words = machineWords({ hostsFile: "/etc/hosts", settings: ["bindv6only"] }, ["true"]);
  const { status, stderr, error } = spawnSync("unshare", words, { encoding: "utf8" });
  return status === 0 ? undefined : (error?.message ?? stderr.trim());
}

async function runAll() {
  const obstacle = findObstacle();
  if (obstacle === undefined) await Promise.all(Object.keys(machines).map(runMachine));
  else skip("other hosts files", `need unshare, ip, IPv6 and permission to create namespaces: ${obstacle}`);
}

const [, , machine, hostsFile] = process.argv;
await (hostsFile === undefined ? runAll() : runChecks(machine, hostsFile));
