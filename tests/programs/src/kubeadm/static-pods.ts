import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import type { ProgramProcess } from "@quorate/tests-harness";
import { parse } from "yaml";
import type { Machine } from "./machine.js";

type Container = { image: string; command: string[]; env?: { name: string; value: string }[] };
type Manifest = { metadata: { annotations?: object }; spec: { containers: [Container] } };
type Running = { readonly identity: string; readonly process: ProgramProcess; readonly startedMs: number };

export const criSocket = "unix:///run/absent.sock";
const components = ["etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler"];
const restartMs = 10_000;

/** Sends a request through `kubectl proxy`. A PATCH is a merge patch. @throws unless it succeeds or has a tolerated status. */
export async function api<Response>(
  method: string,
  path: string,
  body?: object,
  tolerated?: number,
): Promise<Response> {
  const response = await fetch(`http://127.0.0.1:8001/api/v1/${path}`, {
    method,
    headers: { "content-type": method === "PATCH" ? "application/merge-patch+json" : "application/json" },
    body: body === undefined ? null : JSON.stringify(body),
    signal: AbortSignal.timeout(20_000),
  });
  if (!response.ok && response.status !== tolerated) throw new Error(`${method} ${path}: ${await response.text()}`);
  return (await response.json()) as Response;
}

/**
 * Stands in for a kubelet: runs the commands of a machine's static pods as processes, restarts them when they end or
 * change, and registers the node and the mirror pods for which kubeadm waits. It runs no probes.
 */
export class StaticPods {
  /** Every process that has run for the etcd pod. */
  readonly stores: { image: string; process: ProgramProcess }[] = [];
  readonly #machine: Machine;
  readonly #programOf: (image: string) => string | undefined;
  readonly #running = new Map<string, Running>();
  readonly #mirrored = new Map<string, string>();

  /** @param programOf the program in an image; undefined for a pod that only gets a mirror pod. */
  constructor(machine: Machine, programOf: (image: string) => string | undefined) {
    this.#machine = machine;
    this.#programOf = programOf;
    void this.#repeat((component) => this.#tend(component));
    // The API server is down at times, and the next round tries again.
    void this.#repeat((component) => this.#mirror(component).catch(() => {}));
  }

  /** The container in the etcd manifest. */
  get store(): Container | undefined {
    return this.#read("etcd")?.manifest.spec.containers[0];
  }

  isRunning(component: string): boolean {
    return this.#running.get(component)?.process.isRunning === true;
  }

  /** The end of each log, for failure reports. */
  get logs(): string {
    const { name } = this.#machine;
    return [...this.#running].map(([pod, { process }]) => `--- ${name} ${pod}\n${process.log.slice(-2000)}`).join("\n");
  }

  async #repeat(step: (component: string) => Promise<void>): Promise<never> {
    for (; ; await sleep(500)) for (const component of components) await step(component);
  }

  #read(component: string): { manifest: Manifest; hash: string } | undefined {
    try {
      const text = readFileSync(this.#machine.path(`/etc/kubernetes/manifests/${component}.yaml`), "utf8");
      return text === "" ? undefined : { manifest: parse(text), hash: createHash("md5").update(text).digest("hex") };
    } catch {
      return undefined; // There is none, or it is being written.
    }
  }

  async #tend(component: string): Promise<void> {
    const { manifest, hash = "" } = this.#read(component) ?? {};
    const container = manifest?.spec.containers[0];
    // Every image of the API server has the same program here, and its restart would only cost time.
    const identity = component === "etcd" ? hash : "";
    const running = this.#running.get(component);
    if (
      running?.identity === identity &&
      (running.process.isRunning || performance.now() < running.startedMs + restartMs)
    )
      return;
    await running?.process.stop();
    this.#running.delete(component);
    const program = container && this.#programOf(container.image);
    if (container === undefined || program === undefined) return;
    const variables = (container.env ?? []).map(({ name, value }) => `${name}=${value}`);
    const process = this.#machine.start([...variables, program, ...container.command.slice(1)]);
    this.#running.set(component, { identity, process, startedMs: performance.now() });
    if (component === "etcd") this.stores.push({ image: container.image, process });
  }

  async #mirror(component: string): Promise<void> {
    const { manifest, hash } = this.#read(component) ?? {};
    if (manifest === undefined || hash === undefined || this.#mirrored.get(component) === hash) return;
    // A kubelet reports a pod after it has replaced its container.
    if (component === "etcd" && this.#running.get(component)?.identity !== hash) return;
    const nodeName = this.#machine.name;
    const node = {
      name: nodeName,
      labels: { "kubernetes.io/hostname": nodeName },
      annotations: { "kubeadm.alpha.kubernetes.io/cri-socket": criSocket },
    };
    await api("POST", "nodes", { metadata: node }, 409);
    const [pods, name] = ["namespaces/kube-system/pods", `${component}-${nodeName}`];
    const marks = { "kubernetes.io/config.mirror": hash, "kubernetes.io/config.hash": hash };
    const metadata = { ...manifest.metadata, name, annotations: { ...manifest.metadata.annotations, ...marks } };
    await api("DELETE", `${pods}/${name}?gracePeriodSeconds=0`, undefined, 404);
    await api("POST", pods, { ...manifest, metadata, spec: { ...manifest.spec, nodeName } });
    // That is also the phase of a pod whose container keeps crashing.
    await api("PATCH", `${pods}/${name}/status`, { status: { phase: "Running" } });
    this.#mirrored.set(component, hash);
  }
}
