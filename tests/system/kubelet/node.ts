// One Kubernetes node as kubeadm configures it. Only the store is a static pod: the other components have no local image, and run as processes.
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { Background } from "@quorate/tests-harness";
import { run } from "../binary/processes.ts";
import { pauseImage } from "./images.ts";
import { nodeAddress, nodeName } from "../sandbox/isolate.ts";
import { until } from "./until.ts";

const manifests = "/etc/kubernetes/manifests";
export const etcdManifest = `${manifests}/etcd.yaml`;
export const kubeconfig = "/etc/kubernetes/super-admin.conf";
export const kubeadmConfig = "/etc/kubernetes/kubeadm.yaml";

function write(path: string, content: string | object): string {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, typeof content === "string" ? content : JSON.stringify(content));
  return path;
}

export class KubernetesNode {
  /** The latest process of each component. */
  readonly processes = new Map<string, Background>();
  readonly #env: Record<string, string>;
  readonly #commands = new Map<string, string[]>();

  constructor(env: Record<string, string>) {
    this.#env = env;
  }

  #start(program: string, ...words: string[]): void {
    this.processes.set(program, new Background([program, ...words], { env: this.#env }));
  }

  async kubeadm(...phase: string[]): Promise<void> {
    await run(["kubeadm", "init", "phase", ...phase, `--config=${kubeadmConfig}`], { env: this.#env });
  }

  /** Has kubeadm write the certificates, the kubeconfigs and the components' commands. */
  async configure(): Promise<void> {
    const apiVersion = "kubeadm.k8s.io/v1beta4";
    const kubernetesVersion = (await run(["kubeadm", "version", "-o", "short"], { env: this.#env })).trim();
    const documents = [
      {
        apiVersion,
        kind: "InitConfiguration",
        localAPIEndpoint: { advertiseAddress: nodeAddress },
        nodeRegistration: { name: nodeName, criSocket: "unix:///run/containerd/containerd.sock" },
      },
      { apiVersion, kind: "ClusterConfiguration", kubernetesVersion, encryptionAlgorithm: "ECDSA-P256" },
    ];
    write(kubeadmConfig, documents.map((document) => `---\n${JSON.stringify(document)}\n`).join(""));
    for (const phase of ["certs", "kubeconfig", "control-plane"]) await this.kubeadm(phase, "all");
    for (const name of ["kube-apiserver", "kube-controller-manager", "kube-scheduler"]) {
      const path = `${manifests}/${name}.yaml`;
      this.#commands.set(name, readFileSync(path, "utf8").match(/(?<=^ +- )--.*$/gm) ?? []);
      rmSync(path);
    }
  }

  async startContainerd(): Promise<void> {
    const ipam = { type: "host-local", subnet: "192.0.2.0/24", gateway: nodeAddress };
    const plugins = [{ type: "bridge", bridge: "cni0", ipam }];
    write("/run/cni-config/pods.conflist", { cniVersion: "0.4.0", name: "pods", plugins });
    const config = `version = 2
disabled_plugins = ["io.containerd.internal.v1.opt", ${["aufs", "btrfs", "devmapper", "zfs"].map((name) => `"io.containerd.snapshotter.v1.${name}"`)}]
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "${pauseImage}"
# Not every root may lower the score.
restrict_oom_score_adj = true
disable_apparmor = true
cni = { bin_dir = "/usr/lib/cni", conf_dir = "/run/cni-config" }
`;
    this.#start("containerd", `--config=${write("/run/containerd.toml", config)}`);
    await until(() => run(["ctr", "version"], { env: this.#env }));
  }

  startKubelet(): void {
    const config = write("/run/kubelet.json", {
      apiVersion: "kubelet.config.k8s.io/v1beta1",
      kind: "KubeletConfiguration",
      staticPodPath: manifests,
      authentication: { x509: { clientCAFile: "/etc/kubernetes/pki/ca.crt" } },
      // Otherwise the API server's client needs a role that only a whole `kubeadm init` binds.
      authorization: { mode: "AlwaysAllow" },
      clusterDNS: [nodeAddress],
      clusterDomain: "cluster.local",
      protectKernelDefaults: true,
      makeIPTablesUtilChains: false,
      failSwapOn: false,
      failCgroupV1: false,
      oomScoreAdj: 0,
      volumePluginDir: "/var/lib/kubelet/volume-plugins",
      // The machine's disk may be nearly full, and a collected image could not be pulled again.
      evictionHard: { "memory.available": "100Mi" },
      imageGCHighThresholdPercent: 100,
    });
    const flags = [`--config=${config}`, "--kubeconfig=/etc/kubernetes/kubelet.conf", `--node-ip=${nodeAddress}`];
    this.#start("kubelet", ...flags);
  }

  async startApiServer(): Promise<void> {
    await until(() => run(["bash", "-c", ": </dev/tcp/127.0.0.1/2379"]));
    this.#start("kube-apiserver", ...(this.#commands.get("kube-apiserver") ?? []));
    await until(() => run(["kubectl", "get", "--raw=/readyz"], { env: this.#env }));
  }

  /** Stops the kubelet, the API server and the static pod, and deletes the cluster's data. */
  async reset(): Promise<void> {
    await this.processes.get("kube-apiserver")?.[Symbol.asyncDispose]();
    rmSync(etcdManifest);
    await until(async () => {
      const tasks = await run(["ctr", "--namespace=k8s.io", "tasks", "list"], { env: this.#env });
      if (tasks.includes("RUNNING")) throw new Error(`the static pod still runs: ${tasks}`);
    });
    await this.processes.get("kubelet")?.[Symbol.asyncDispose]();
    rmSync("/var/lib/etcd", { recursive: true });
  }

  /** Prints the end of each component's and pod's log. */
  async report(): Promise<void> {
    for (const [name, { lines }] of this.processes) console.log(`--- ${name}\n${lines.slice(-6).join("\n")}`);
    const pods = "tail -n 6 /var/log/pods/*/*/*.log; kubectl get pods -A --request-timeout=10s; true";
    console.log(await run(["sh", "-c", pods], { env: this.#env }));
  }

  /** Starts what other pods need: the controllers, the scheduler and DNS. */
  startServices(): void {
    const flagsOf = (name: string) => [...(this.#commands.get(name) ?? []), "--leader-elect=false"];
    this.#start("kube-controller-manager", ...flagsOf("kube-controller-manager"), "--pvclaimbinder-sync-period=2s");
    this.#start("kube-scheduler", ...flagsOf("kube-scheduler"));
    const corefile = `.:53 {\nbind ${nodeAddress}\nkubernetes cluster.local in-addr.arpa {\nkubeconfig ${kubeconfig}\n}\n}\n`;
    this.#start("coredns", "-conf", write("/run/Corefile", corefile));
  }
}
