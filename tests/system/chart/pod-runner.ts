// Stands in for a kubelet: runs each pod's command in its own network and mount namespaces, and reports its probes.
import { chmodSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { Background } from "@quorate/tests-harness";
import { executable, run } from "../binary/processes.ts";
import { api } from "./control-plane.ts";
import { directoryOf, environmentOf, missingImage, namespace, type Pod, type Probe } from "./pod.ts";

const ordinals = [0, 1, 2, 3, 4];
const ordinalOf = ({ metadata }: Pod): number => Number(metadata.name.split("-").at(-1));
const addressOf = (ordinal: number): string => `192.0.2.${ordinal + 1}`;
const quote = (word: string): string => `'${word.replaceAll("'", "'\\''")}'`;

type Running = {
  pod: Pod;
  process: Background;
  hasEnded: boolean;
  started?: boolean;
  isReady: boolean;
  message: string;
};

export class PodRunner {
  /** The output of every container that has run. */
  readonly logs: { name: string; lines: readonly string[] }[] = [];
  readonly #work: string;
  /** By ordinal: the process that holds the network namespace. */
  readonly #networks: number[] = [];
  readonly #running = new Map<string, Running>();

  /** @param work gets the volumes, and for each running pod a script `exec-NAME` that runs a command in it. */
  constructor(work: string) {
    this.#work = work;
  }

  async makeNetwork(): Promise<void> {
    await run([
      "sh",
      "-c",
      "ip link set lo up && ip link add name br0 up type bridge && ip address add 192.0.2.254/24 dev br0",
    ]);
    for (const ordinal of ordinals) {
      const holder = new Background([
        "unshare",
        "--net",
        "sh",
        "-c",
        "ip link set lo up && echo open && exec sleep infinity",
      ]);
      await holder.printed("open");
      await run([
        "sh",
        "-c",
        `ip link add name pod${ordinal} up master br0 type veth peer name eth0 netns ${holder.pid}`,
      ]);
      const configure = `ip address add ${addressOf(ordinal)}/24 dev eth0 && ip link set eth0 up`;
      await run(["nsenter", "--net", `--target=${holder.pid}`, "sh", "-c", configure]);
      this.#networks.push(holder.pid);
    }
    mkdirSync(join(this.#work, "image"));
    writeFileSync(join(this.#work, "image/quorate"), "");
    for (const name of ["quoratectl", "quorateutl"]) symlinkSync("quorate", join(this.#work, "image", name));
  }

  /** Follows the API server's pods until the process ends. */
  async follow(): Promise<never> {
    for (; ; await sleep(1000)) {
      const { items } = await api<{ items: Pod[] }>(`${namespace}/pods`);
      const deleted = [...this.#running.values()].filter(
        ({ pod }) => !items.some(({ metadata }) => metadata.uid === pod.metadata.uid),
      );
      await Promise.all(deleted.map((running) => this.#stop(running)));
      // A pod or its volume may be deleted at any moment; the next round sees that.
      await Promise.all(
        items.map((pod) => this.#tend(pod).catch((error) => console.log(`${pod.metadata.name}: ${error}`))),
      );
    }
  }

  async #stop({ pod, process }: Running): Promise<void> {
    rmSync(join(this.#work, `exec-${pod.metadata.name}`));
    await process.stop();
    this.#running.delete(pod.metadata.name);
  }

  async #tend(pod: Pod): Promise<void> {
    let running = this.#running.get(pod.metadata.name);
    const [{ image, startupProbe, livenessProbe, readinessProbe }] = pod.spec.containers;
    if (image === missingImage) running?.process.signal("SIGTERM");
    else if (running === undefined || running.hasEnded) running = await this.#start(pod);
    if (running === undefined) return;
    const passes = (probe: Probe) => runProbe(pod, probe, join(this.#work, `exec-${pod.metadata.name}`));
    const started = await passes(startupProbe);
    const isReady = started && (await passes(livenessProbe)) && (await passes(readinessProbe));
    const message = readFileSync(this.#terminationLog(pod), "utf8");
    if (started === running.started && isReady === running.isReady && message === running.message) return;
    const lastState = message === "" ? {} : { terminated: { exitCode: 0, message } };
    const container = { name: "quorate", image, imageID: "", started, ready: isReady, restartCount: 0, lastState };
    const condition = {
      type: "Ready",
      status: isReady ? "True" : "False",
      lastTransitionTime: new Date(Date.now() - 1000),
    };
    const status = { phase: "Running", conditions: [condition], containerStatuses: [container] };
    await api(`${namespace}/pods/${pod.metadata.name}/status`, { metadata: { uid: pod.metadata.uid }, status });
    Object.assign(running, { started, isReady, message });
  }

  #terminationLog({ metadata }: Pod): string {
    return join(this.#work, `termination-${metadata.uid}`);
  }

  async #start(pod: Pod): Promise<Running> {
    const { metadata, spec } = pod;
    const [{ command, volumeMounts }] = spec.containers;
    const hosts = ordinals.map(
      (n) => `${addressOf(n)} ${metadata.name.replace(/\d+$/, `${n}`)}.${spec.subdomain}.default.svc.cluster.local\n`,
    );
    const hostsFile = join(this.#work, `hosts-${metadata.uid}`);
    writeFileSync(hostsFile, `127.0.0.1 localhost\n${hosts.join("")}`);
    const bind = (from: string, to: string, options = "rw") =>
      `mkdir -p ${to}; mount --bind -o ${options} ${quote(from)} ${to}`;
    const setUp = [
      `mount --bind ${hostsFile} /etc/hosts; mount -t tmpfs -o mode=755 none /run; mount -t tmpfs -o mode=755 none /var/lib`,
      `${bind(join(this.#work, "image"), "/run/image")}; mount --bind ${quote(executable)} /run/image/quorate`,
    ];
    writeFileSync(this.#terminationLog(pod), "", { flag: "a" });
    chmodSync(this.#terminationLog(pod), 0o666);
    setUp.push(`: >/run/termination-log; mount --bind ${quote(this.#terminationLog(pod))} /run/termination-log`);
    for (const { name, mountPath, readOnly } of volumeMounts) {
      setUp.push(bind(await directoryOf(pod, name, this.#work), mountPath, readOnly ? "ro" : "rw"));
    }
    const variables = Object.entries({
      PATH: "/run/image:/usr/bin:/bin",
      TERMINATION_LOG: "/run/termination-log",
      ...(await environmentOf(pod)),
    });
    const { runAsUser, fsGroup } = spec.securityContext;
    const user = `setpriv --reuid=${runAsUser} --regid=${fsGroup} --clear-groups --no-new-privs`;
    setUp.push(
      "mount -o remount,bind,ro /; cd /var/lib/quorate",
      `exec ${user} env -i ${variables.map((pair) => quote(pair.join("="))).join(" ")} "$@"`,
    );
    const enter = `nsenter --net --target=${this.#networks[ordinalOf(pod)]} unshare --mount`;
    const script = join(this.#work, `exec-${metadata.name}`);
    writeFileSync(script, `exec ${enter} sh -ec ${quote(setUp.join("\n"))} sh "$@"\n`);

    const process = new Background(["sh", script, ...command]);
    const isReady = this.#running.get(metadata.name)?.isReady ?? false;
    const running = { pod, process, hasEnded: false, isReady, message: "" };
    // A container is restarted after a delay.
    void process.ended.then(() => sleep(5000)).then(() => Object.assign(running, { hasEnded: true }));
    this.logs.push({ name: metadata.name, lines: process.lines });
    this.#running.set(metadata.name, running);
    return running;
  }
}

/** @param enter the script that runs a command in the pod. */
async function runProbe(pod: Pod, { httpGet, exec, timeoutSeconds }: Probe, enter: string): Promise<boolean> {
  try {
    if (httpGet === undefined) {
      await run(["timeout", String(timeoutSeconds), "sh", enter, ...(exec?.command ?? ["false"])]);
      return true;
    }
    const port = pod.spec.containers[0].ports.find(({ name }) => name === httpGet.port)?.containerPort;
    const signal = AbortSignal.timeout(timeoutSeconds * 1000);
    const response = await fetch(`http://${addressOf(ordinalOf(pod))}:${port}${httpGet.path}`, { signal });
    await response.text();
    return response.ok;
  } catch {
    return false;
  }
}
