// Runs Kubernetes, Patroni and the session clients while a member or a link is cut off, on Quorate and on etcd.
// Usage: main.js [--peer PATH] [--seconds 120] [--faults member,link] [--programs kubernetes,patroni,sessions]
import { spawnSync } from "node:child_process";
import { chmodSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { sessionClients } from "@quorate/tests-compat";
import { isInstalled, isolated, skip } from "@quorate/tests-harness";
import { findInstallation } from "../patroni/installation.js";
import { faults, type Plan, programs } from "./plan.js";

const { values } = parseArgs({
  options: {
    peer: { type: "string", default: process.env.PEER_ETCD ?? "etcd" },
    seconds: { type: "string", default: "120" },
    faults: { type: "string", default: faults.join() },
    programs: { type: "string", default: programs.join() },
  },
});

function choose<Name extends string>(list: string, known: readonly Name[]): Name[] {
  const unknown = list.split(",").find((name) => !known.includes(name as Name));
  if (unknown !== undefined) throw new Error(`"${unknown}" is none of ${known.join(", ")}`);
  return list.split(",") as Name[];
}

/** Installs what it can, because the namespace has no network. */
function isAvailable(program: Plan["programs"][number]): boolean {
  const found = {
    kubernetes: () => ["kube-apiserver", "kube-controller-manager", "kube-scheduler"].find((one) => !isInstalled(one)),
    patroni: findInstallation,
    sessions: () => undefined,
  }[program]();
  if (typeof found === "string") skip(found);
  return typeof found !== "string";
}

function prepareSessions(): Plan["commands"] {
  const entries = sessionClients.flatMap(({ name, prepare }) => {
    const prepared = prepare();
    if (prepared.kind === "ready") return [[name, prepared.command]];
    skip(`the toolchain of ${name}`);
    return [];
  });
  return Object.fromEntries(entries);
}

const seconds = Number(values.seconds);
if (!(seconds >= 10 && seconds <= 200)) throw new Error("--seconds must be from 10 to 200");
const chosen = { faults: choose(values.faults, faults), programs: choose(values.programs, programs) };
const missing = [values.peer, "ip", "iptables", "setpriv"].find((program) => !isInstalled(program));
const marking = "iptables -A OUTPUT -m owner --gid-owner 1 -j CONNMARK --set-mark 1".split(" ");
if (missing !== undefined) skip(missing);
else if (spawnSync("unshare", [...isolated, ...marking]).status !== 0)
  skip("support for namespaces and connection marks, as root,");
else {
  const plan: Plan = {
    peer: values.peer,
    seconds,
    faults: chosen.faults,
    programs: chosen.programs.filter(isAvailable),
    commands: chosen.programs.includes("sessions") ? prepareSessions() : {},
  };
  const work = mkdtempSync(join(tmpdir(), "quorate-partitions-"));
  chmodSync(work, 0o755); // PostgreSQL runs as another user.
  const words = [...isolated, process.execPath, join(import.meta.dirname, "trials.js"), JSON.stringify(plan)];
  const env = { ...process.env, TMPDIR: work };
  const { status } = spawnSync("unshare", words, { env, stdio: "inherit", timeout: 1_400_000, killSignal: "SIGKILL" });
  rmSync(work, { recursive: true, force: true, maxRetries: 5 });
  process.exitCode = status ?? 1;
}
