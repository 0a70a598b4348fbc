// Cozystack's operator: user 65532 with fsGroup, a TCP liveness probe on the peer port, and etcdutl in an init container.
// See buildPod in controllers/etcdmember_controller.go of github.com/cozystack/etcd-operator, at 150e6b29.
import assert from "node:assert/strict";
import { rmSync, statSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { until } from "../kubelet/until.ts";
import { volumePath } from "../kubelet/volumes.ts";
import { Members } from "./members.ts";
import { apply, claim, containerOf, env, expectReady, headlessService, kubectl, memberPod } from "./resources.ts";

const cluster = "cozystack";
const members = new Members(cluster);
const user = 65532;
const livenessProbe = { tcpSocket: { port: 2380 }, initialDelaySeconds: 15, periodSeconds: 10, failureThreshold: 3 };
const readinessProbe = { httpGet: { path: "/health", port: 2381 }, initialDelaySeconds: 5, periodSeconds: 5 };
/** By then a closed peer port has ended the container. */
const livenessMs = 1000 * (livenessProbe.initialDelaySeconds + 4 * livenessProbe.periodSeconds);

type Member = Readonly<{ name: string; peers: readonly string[]; state: "new" | "existing"; isRestored?: boolean }>;

function podOf(image: string, { name, peers, state, isRestored }: Member): object {
  const identity = [
    `--name=${name}`,
    `--initial-advertise-peer-urls=${members.peerUrl(name)}`,
    `--initial-cluster=${members.initialCluster([...peers, name])}`,
    `--initial-cluster-token=${cluster}`,
  ];
  const data = { name: "data", mountPath: "/var/lib/etcd" };
  const common = { image, securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ["ALL"] } } };
  const command = [
    "etcd",
    ...identity,
    `--initial-cluster-state=${state}`,
    "--data-dir=/var/lib/etcd",
    "--listen-peer-urls=http://0.0.0.0:2380",
    "--listen-client-urls=http://0.0.0.0:2379",
    `--advertise-client-urls=${members.clientUrl(name)}`,
    "--listen-metrics-urls=http://0.0.0.0:2381",
  ];
  const resources = { requests: { cpu: "100m", memory: "128Mi" } };
  const etcd = { ...common, name: "etcd", command, resources, livenessProbe, readinessProbe, volumeMounts: [data] };
  // The script stands in for the operator's agent, which runs in this image and needs its CAs to download a snapshot.
  const script = `grep -q 'BEGIN CERTIFICATE' /etc/ssl/certs/ca-certificates.crt; cd /var/lib/etcd
    /usr/local/bin/etcdutl snapshot restore /source/snapshot.db --skip-hash-check --data-dir="$PWD/.restore" "$@"
    mv .restore/member member; rm -r .restore`;
  const volumeMounts = [data, { name: "source", mountPath: "/source" }];
  const restore = { ...common, name: "restore", command: ["sh", "-ec", script, "sh", ...identity], volumeMounts };
  const ids = { runAsNonRoot: true, runAsUser: user, runAsGroup: user, fsGroup: user };
  const spec = { securityContext: { ...ids, seccompProfile: { type: "RuntimeDefault" } }, containers: [etcd] };
  if (!isRestored) return memberPod(cluster, name, spec);
  const source = { name: "source", secret: { secretName: "snapshot" } };
  return memberPod(cluster, name, { ...spec, initContainers: [restore] }, source);
}

async function saveSnapshotOfNewCluster(image: string): Promise<void> {
  const name = "cozystack-first";
  const file = `${env.TMPDIR}/snapshot.db`;
  await apply(claim(name), podOf(image, { name, peers: [], state: "new" }));
  await members.ask(name, ["put", "greeting", "hello"]);
  await members.ask(name, ["snapshot", "save", file]);
  await kubectl("create", "secret", "generic", "snapshot", `--from-file=${file}`);
  await kubectl("delete", `pod/${name}`);
}

export async function checkCozystack(image: string): Promise<void> {
  await apply(headlessService(cluster, { publishNotReadyAddresses: true }));
  await saveSnapshotOfNewCluster(image);

  const [seed, second] = ["cozystack-seed", "cozystack-second"];
  const secondPod = podOf(image, { name: second, peers: [seed], state: "existing" });
  await apply(claim(seed), claim(second), podOf(image, { name: seed, peers: [], state: "new", isRestored: true }));
  await members.grow(seed, second, () => apply(secondPod));
  await members.expectGreeting([seed, second], "hello");
  for (const pod of [seed, second]) await until(() => expectReady(pod));
  const voters = await members.voters(seed);

  // The seed's log lacks the restored keys, so without its database it waits for a copy from the stopped member.
  await kubectl("delete", "pods", seed, second);
  const database = `${volumePath(await kubectl("get", `pvc/${seed}`, "-o", "jsonpath={.metadata.uid}"))}/member/snap/db`;
  assert.equal(statSync(database).uid, user);
  for (const suffix of ["", "-wal", "-shm"]) rmSync(database + suffix, { force: true });
  await apply(podOf(image, { name: seed, peers: [], state: "existing" }));
  await until(async () => assert.match(await kubectl("logs", seed), /repair/));
  await sleep(livenessMs);
  const { ready, restartCount } = await containerOf(seed);
  assert.deepEqual({ ready, restartCount }, { ready: false, restartCount: 0 });

  await apply(secondPod);
  await members.expectGreeting([seed], "hello");
  await until(() => expectReady(seed));
  assert.equal((await containerOf(seed)).restartCount, 0);
  assert.deepEqual(await members.voters(seed), voters);
}
