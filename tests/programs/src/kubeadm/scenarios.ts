// The checks of main.ts, which starts this in new namespaces. Usage: scenarios.js WORK ETCD
import { equal, match, notEqual, ok, rejects } from "node:assert/strict";
import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { check, eventually, finishChecks, until } from "@quorate/tests-harness";
import { ControlPlane, type ControlPlaneNode, guideBlock, patches, patience } from "./control-plane.js";

if (process.ppid !== 1) throw new Error("run main.js, which makes the namespaces");
const [work = "", etcd = ""] = process.argv.slice(2);
const cluster = await ControlPlane.boot(work, etcd);
const [first, second, third] = cluster.nodes;

const upgrade = (node: ControlPlaneNode, flags: string) => node.machine.run(cluster.upgradeCommand(node, flags));
const read = ({ machine }: ControlPlaneNode, path: string) =>
  readFileSync(machine.path(`/etc/kubernetes/${path}`), "utf8");
const manifestOf = (node: ControlPlaneNode) => read(node, "manifests/etcd.yaml");
const certificateOf = (node: ControlPlaneNode) => read(node, "pki/etcd/server.crt");
const checksums = ({ machine }: ControlPlaneNode) =>
  machine.run("find /var/lib/etcd -type f -exec sha256sum {} + | sort");

/** Waits until etcd has been started on Quorate's data, and has refused it, so many times after `from` starts of the pod. */
async function etcdRefuses({ pods }: ControlPlaneNode, from: number, times: number): Promise<void> {
  const failed = () =>
    pods.stores.slice(from).filter(({ image, process }) => !image.includes("quorate") && !process.isRunning);
  await until("etcd to end", () => failed().length >= times, patience);
  for (const { process } of failed()) match(process.log, /invalid database/);
}

const scenarios: Record<string, () => Promise<void>> = {
  "init with the patch": async () => {
    await cluster.init();
    match(first.pods.store?.image ?? "", /^quorate:/);
    await cluster.expectIntact(1);
  },

  "a forgotten flag on the only node: kubeadm rolls back, and no data is lost": async () => {
    const [before, starts] = [manifestOf(first), first.pods.stores.length];
    await rejects(upgrade(first, cluster.impatient(first)), /Etcd was rolled back and is now available/);
    await etcdRefuses(first, starts, 1);
    equal(manifestOf(first), before);
    await cluster.expectIntact(1);
  },

  "join --control-plane with the patch": async () => {
    await cluster.join(second, { hasPatches: true });
    await cluster.expectIntact(2);
  },

  "a join without the patch fails as a learner, and can be repeated with it": async () => {
    await rejects(cluster.join(third, { hasPatches: false }), /error execution phase etcd-join/);
    match(await cluster.ctl("member list"), /unstarted.*true$/m);
    await cluster.write();
    // What `kubeadm reset` does on the node.
    await third.machine.run("rm /etc/kubernetes/manifests/*");
    await until("the pod to stop", () => !third.pods.isRunning("etcd"), patience);
    await third.machine.run("rm -rf /var/lib/etcd/* /etc/kubernetes/pki /etc/kubernetes/*.conf");
    await cluster.join(third, { hasPatches: true });
    await cluster.expectIntact(3);
  },

  "upgrade with the patch keeps Quorate and renews its certificates": async () => {
    for (const node of [first, second]) {
      const before = certificateOf(node);
      await upgrade(node, patches);
      match(read(node, "manifests/kube-apiserver.yaml"), new RegExp(`kube-apiserver:${cluster.version}`));
      match(node.pods.store?.image ?? "", /^quorate:/);
      notEqual(certificateOf(node), before);
      await cluster.expectIntact(3);
    }
  },

  "upgrade with --etcd-upgrade=false leaves the pod and its certificates alone": async () => {
    const before = manifestOf(third) + certificateOf(third);
    await upgrade(third, "--etcd-upgrade=false");
    match(read(third, "manifests/kube-apiserver.yaml"), new RegExp(`kube-apiserver:${cluster.version}`));
    equal(manifestOf(third) + certificateOf(third), before);
  },

  "a forgotten flag on one of three nodes: kubeadm's rollback of the data overwrites nothing": async () => {
    const [before, starts] = [manifestOf(second), second.pods.stores.length];
    let isOver = false;
    const output = upgrade(second, cluster.impatient(second)).then(() => "it succeeded", String);
    void output.then(() => {
      isOver = true;
    });
    await etcdRefuses(second, starts, 1);
    const files = await checksums(second);
    await etcdRefuses(second, starts, 2);
    equal(await checksums(second), files);
    for (; !isOver; await sleep(3000)) await cluster.write();
    match(await output, /Etcd data rollback successful.*Etcd was rolled back and is now available/s);
    equal(manifestOf(second), before);
    match(await second.machine.run("ls /var/lib/etcd"), /^kubeadm-backup-etcd-.*\nmember$/m);
    await cluster.expectIntact(3);
  },

  "an interrupted upgrade leaves etcd's image, and the guide's way back works": async () => {
    const starts = third.pods.stores.length;
    const kubeadm = third.machine.start(cluster.upgradeCommand(third, "").trim().split(" "));
    await etcdRefuses(third, starts, 1);
    await kubeadm.stop("SIGINT");
    await cluster.write();
    await third.machine.run(guideBlock("# Put Quorate's image back"));
    await cluster.expectIntact(3);
  },

  "kubeadm reads etcd's version from the image's tag": async () => {
    const original = manifestOf(third);
    const tag = async (name: string) => {
      await third.machine.run(
        `sed -i 's/image: quorate:.*/image: quorate:${name}/' /etc/kubernetes/manifests/etcd.yaml`,
      );
      await until("the pod to restart", () => third.pods.stores.at(-1)?.image === `quorate:${name}`, patience);
      await cluster.expectIntact(3);
    };
    await tag("latest");
    await rejects(upgrade(third, patches), /failed comparing the current etcd version "latest"/);
    await tag("99.0.0");
    const before = certificateOf(third);
    match(await upgrade(third, patches), /is older than the currently installed "99.0.0". Skipping etcd upgrade/);
    equal(certificateOf(third), before);
    await tag(/image: quorate:(\S+)/.exec(original)?.[1] ?? "");
  },

  "with the image in kubeadm's configuration, an upgrade needs no flag": async () => {
    await first.machine.run(guideBlock("upload-config"));
    const before = certificateOf(second);
    await upgrade(second, "");
    match(second.pods.store?.image ?? "", /quorate\/etcd:.*-root$/);
    notEqual(certificateOf(second), before);
    await eventually(() => equal(second.pods.stores.at(-1)?.image, second.pods.store?.image), patience);
    await cluster.expectIntact(3);
    ok(second.pods.stores.at(-1)?.process.isRunning);
  },
};

// Each builds on the cluster that the one before has left.
for (const [name, scenario] of Object.entries(scenarios)) {
  if (await check(name, scenario)) continue;
  for (const { pods } of cluster.nodes) console.log(pods.logs);
  break;
}
await finishChecks();
