// What suites need from the machine, how to detect it, and how to install it.
import { spawnSync } from "node:child_process";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

/** `probe` is a shell command, in which `has` looks for programs. It defaults to `has NAME`. */
type Source = Readonly<{ probe?: string; apt?: string; conda?: string }>;

const python = `python${readFileSync(join(import.meta.dirname, "../../.python-version"), "utf8").trim()}`;
const root = "[ $(id -u) = 0 ] &&";

const sources = {
  go: {},
  cargo: {},
  java: { probe: "has java javac mvn" },
  python: { probe: `has python3 && ${python} -c 'import venv, ensurepip'` },
  utilities: { probe: "has cc perl && script --version" },
  etcd: { probe: "has /usr/bin/etcd /usr/bin/etcdctl", apt: "etcd-server etcd-client" },
  curl: { apt: "curl" },
  jq: { apt: "jq" },
  strace: { apt: "strace" },
  ip: { apt: "iproute2" },
  iptables: { apt: "iptables" },
  openssl: { apt: "openssl" },
  faketime: { apt: "faketime" },
  nginx: { apt: "nginx" },
  haproxy: { apt: "haproxy" },
  promtool: { apt: "prometheus" },
  shells: { probe: "has zsh fish", apt: "zsh fish" },
  protoc: { probe: "has protoc && ls /usr/include/google/protobuf", apt: "protobuf-compiler libprotobuf-dev" },
  postgres: { probe: "has postgres || ls /usr/lib/postgresql/*/bin/postgres", apt: "postgresql" },
  chromium: { apt: "chromium fonts-noto-cjk" },
  podman: { probe: "has podman runc mmdebstrap", apt: "podman runc mmdebstrap" },
  mkfs: { probe: "has mkfs.btrfs mkfs.xfs lsattr", apt: "btrfs-progs xfsprogs e2fsprogs" },
  systemd: { probe: "has /lib/systemd/systemd", apt: "systemd" },
  containerd: { probe: "has containerd /usr/lib/cni/bridge", apt: "containerd containernetworking-plugins" },
  "qemu-arm64": {
    probe: "has qemu-aarch64 && ls /usr/aarch64-linux-gnu/lib/libstdc++.so.6 /usr/aarch64-linux-gnu/lib/libatomic.so.1",
    apt: "qemu-user libstdc++6-arm64-cross libatomic1-arm64-cross",
  },
  pwsh: { conda: "powershell" },
  kubernetes: { probe: "has kube-apiserver kube-scheduler kubectl", conda: "kubernetes-server kubernetes-client" },
  kubeadm: { probe: "has kubeadm kubelet", conda: "kubernetes-node" },
  helm: { conda: "kubernetes-helm" },
  coredns: { conda: "coredns" },
  weed: { conda: "seaweedfs" },
  minio: { conda: "minio-server" },

  linux: { probe: "getconf GNU_LIBC_VERSION && [ -e /dev/full ]" },
  x64: { probe: "[ $(uname -m) = x86_64 ]" },
  ipv6: { probe: "grep ' lo$' /proc/net/if_inet6" },
  descriptors: { probe: "[ $(ulimit -Hn) -ge 11000 ]" },
  ptrace: { probe: `${root} strace true` },
  "local-tmp": { probe: `stat -f -c %t "$(dirname "$(mktemp -u)")" | grep -E 'ef53|58465342|9123683e'` },
  "loop-mounts": { probe: `${root} [ -b "$(losetup -f)" ] && [ $(grep -cwE 'xfs|btrfs' /proc/filesystems) = 2 ]` },
  "user-namespaces": { probe: "unshare -rnpf --mount-proc ip link" },
  namespaces: { probe: `${root} unshare -npf --mount-proc ip link add name br0 type bridge` },
  "connection-marks": { probe: "unshare -n iptables -A OUTPUT -m owner --gid-owner 1 -j CONNMARK --set-mark 1" },
  fuse: { probe: `${root} [ -c /dev/fuse ] && unshare -m true` },
  tun: { probe: "unshare -n ip tuntap add mode tun" },
  cgroups: { probe: "[ -w /sys/fs/cgroup/memory ] || [ -w /sys/fs/cgroup/cgroup.subtree_control ]" },
  "cgroup-v1": { probe: "[ -w /sys/fs/cgroup/memory/tasks ] && grep -w overlay /proc/filesystems" },
  "huge-pages": {
    probe: `${root} [ -e /sys/kernel/mm/transparent_hugepage/enabled ] && printf '6.1\\n%s\\n' $(uname -r) | sort -CV`,
  },
  "old-etcd": { probe: "etcd --version | grep 'etcd Version: 3.[45]'" },
  "new-etcd": { probe: `{ "$PEER_ETCD" --version || etcd --version; } | grep 'etcd Version: 3.[67]'` },
  history: { probe: "git cat-file -e b2d5f8c && git cat-file -e 81cb00c7" },
  originals: { probe: "[ -d ../shared ]" },
  "raft-scripts": { probe: '[ -n "$RAFT_TESTDATA" ] || [ -d ../shared/raft-testdata ]' },
} satisfies Record<string, Source>;

export type Need = keyof typeof sources;
export type Place = Readonly<{ cwd: string; env: NodeJS.ProcessEnv }>;

/** Has what Debian lacks. */
export const condaPrefix = join(import.meta.dirname, "../../node_modules/.cache/conda-forge");

const sourceOf = (need: Need): Source => sources[need];
const succeeds = (probe: string, { cwd, env }: Place): boolean =>
  spawnSync("sh", ["-c", `has() { for one; do command -v $one || return; done; }; ${probe}`], { cwd, env }).status ===
  0;

export const isMet = (need: Need, place: Place): boolean => succeeds(sourceOf(need).probe ?? `has ${need}`, place);

/** Installs what is missing, with the package managers that this user can run. @returns what they failed to install. */
export function install(needs: readonly Need[], place: Place): Need[] {
  const canUse = { apt: `${root} has apt-get`, conda: "has micromamba" };
  const verb = existsSync(join(condaPrefix, "conda-meta")) ? "install" : "create";
  const commands = {
    apt: "apt-get update -q; DEBIAN_FRONTEND=noninteractive apt-get install -q -y --no-install-recommends",
    conda: `micromamba ${verb} -q -y -p '${condaPrefix}' -c conda-forge`,
  };
  return (["apt", "conda"] as const).flatMap((manager) => {
    const missing = [...new Set(needs)].filter((need) => sourceOf(need)[manager] && !isMet(need, place));
    if (missing.length === 0 || !succeeds(canUse[manager], place)) return [];
    // Suites start the daemons themselves, so a package must not start its service.
    const policy = "/usr/sbin/policy-rc.d";
    if (manager === "apt" && !existsSync(policy)) writeFileSync(policy, "#!/bin/sh\nexit 101\n", { mode: 0o755 });
    const command = [commands[manager], ...missing.map((need) => sourceOf(need)[manager])].join(" ");
    return spawnSync("sh", ["-c", command], { ...place, stdio: "inherit" }).status === 0 ? [] : missing;
  });
}
