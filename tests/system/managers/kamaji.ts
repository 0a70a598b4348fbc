// Kamaji's chart: a StatefulSet with mutual TLS, a liveness probe at /livez, no readiness probe and no fsGroup.
// See charts/kamaji-etcd/templates of github.com/clastix/kamaji-etcd, at 068f0afb.
import assert from "node:assert/strict";
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { root, run } from "../binary/processes.ts";
import { until } from "../kubelet/until.ts";
import { Members } from "./members.ts";
import { apply, claim, containerOf, env, headlessService, hostOf, kubectl } from "./resources.ts";

const podsOf = (cluster: string) => [`${cluster}-0`, `${cluster}-1`, `${cluster}-2`] as const;

/** Stores the certificates in a Secret with the cluster's name. @returns the TLS flags of the client `root`. */
async function issueCertificates(cluster: string): Promise<string[]> {
  const cwd = join(env.TMPDIR, cluster);
  mkdirSync(cwd);
  const issue = (name: string, commonName: string, ...more: string[]) => {
    const files = ["-keyout", `${name}.key`, "-out", `${name}.crt`];
    const request = ["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", `/CN=${commonName}`];
    return run([...request, ...files, ...more], { cwd, env });
  };
  const signed = (...extensions: string[]) => [
    ...["-CA", "ca.crt", "-CAkey", "ca.key"],
    ...["basicConstraints=CA:FALSE", ...extensions].flatMap((extension) => ["-addext", extension]),
  ];
  const names = `subjectAltName=${podsOf(cluster).map((pod) => `DNS:${hostOf(cluster, pod)}`)},IP:127.0.0.1`;
  await issue("ca", "ca");
  await issue("server", "etcd", ...signed(names, "extendedKeyUsage=serverAuth"));
  await issue("peer", "etcd", ...signed(names, "extendedKeyUsage=serverAuth,clientAuth"));
  await issue("root", "root", ...signed("extendedKeyUsage=clientAuth"));
  await kubectl("create", "secret", "generic", cluster, `--from-file=${cwd}`);
  return [`--cacert=${cwd}/ca.crt`, `--cert=${cwd}/root.crt`, `--key=${cwd}/root.key`];
}

function statefulSet(cluster: string, members: Members, image: string): object {
  const flags = {
    name: "$(POD_NAME)",
    "data-dir": "/var/run/etcd",
    "initial-cluster-state": "new",
    "initial-cluster": members.initialCluster(podsOf(cluster)),
    "initial-cluster-token": "kamaji",
    "initial-advertise-peer-urls": members.peerUrl("$(POD_NAME)"),
    "advertise-client-urls": members.clientUrl("$(POD_NAME)"),
    "listen-client-urls": "https://0.0.0.0:2379",
    "listen-peer-urls": "https://0.0.0.0:2380",
    "listen-metrics-urls": "http://0.0.0.0:2381",
    "client-cert-auth": true,
    "trusted-ca-file": "/etc/etcd/pki/ca.crt",
    "cert-file": "/etc/etcd/pki/server.crt",
    "key-file": "/etc/etcd/pki/server.key",
    "peer-client-cert-auth": true,
    "peer-trusted-ca-file": "/etc/etcd/pki/ca.crt",
    "peer-cert-file": "/etc/etcd/pki/peer.crt",
    "peer-key-file": "/etc/etcd/pki/peer.key",
    "auto-compaction-mode": "periodic",
    "auto-compaction-retention": "5m",
    "snapshot-count": 10_000,
    "quota-backend-bytes": 8 * 2 ** 30,
  };
  const container = {
    name: "etcd",
    image,
    command: ["etcd", ...Object.entries(flags).map(([name, value]) => `--${name}=${value}`)],
    env: [{ name: "POD_NAME", valueFrom: { fieldRef: { fieldPath: "metadata.name" } } }],
    livenessProbe: { httpGet: { path: "/livez", port: 2381 }, initialDelaySeconds: 10, timeoutSeconds: 15 },
    volumeMounts: [
      { name: "data", mountPath: "/var/run/etcd" },
      { name: "certs", mountPath: "/etc/etcd/pki" },
    ],
  };
  const volumes = [{ name: "certs", secret: { secretName: cluster } }];
  const spec = {
    serviceName: cluster,
    replicas: 3,
    selector: { matchLabels: { cluster } },
    template: { metadata: { labels: { cluster } }, spec: { containers: [container], volumes } },
    volumeClaimTemplates: [claim("data")],
  };
  return { apiVersion: "apps/v1", kind: "StatefulSet", metadata: { name: cluster }, spec };
}

/** Does what `helm install` does, including the job that enables authentication, and writes `greeting`. */
async function install(cluster: string, image: string): Promise<Members> {
  const members = new Members(cluster, await issueCertificates(cluster));
  await apply(headlessService(cluster), statefulSet(cluster, members, image));
  const job = ["user add --no-password=true root", "role add root", "user grant-role root root", "auth enable"];
  for (const command of ["endpoint health --cluster", ...job, "put greeting hello"]) {
    await members.ask(podsOf(cluster)[0], command.split(" "));
  }
  await members.expectGreeting(podsOf(cluster), "hello");
  return members;
}

async function expectLivePods(cluster: string): Promise<void> {
  for (const pod of podsOf(cluster)) {
    const { image, ready, restartCount } = await containerOf(pod);
    assert.match(image, /quorate-etcd/);
    assert.deepEqual({ pod, ready, restartCount }, { pod, ready: true, restartCount: 0 });
  }
}

export async function checkKamaji(image: string): Promise<void> {
  const cluster = "kamaji";
  const members = await install(cluster, image);
  assert.match(await members.ask(podsOf(cluster)[2], ["user", "get", "root"]), /^Roles: root$/m);
  await expectLivePods(cluster);
}

export async function checkKamajiSwap(etcdImage: string, image: string): Promise<void> {
  const cluster = "swapped";
  const pods = podsOf(cluster);
  const [first, , last] = pods;
  const members = await install(cluster, etcdImage);
  const migration = (verb: string) => members.ask(first, ["migration", verb], join(root, "bin/quoratectl"));
  const voters = await members.voters(first);
  assert.match(await migration("check"), /^No obstacle was found/m);

  await apply(statefulSet(cluster, members, image));
  await kubectl("rollout", "status", `statefulset/${cluster}`, "--timeout=5m");
  await members.expectGreeting(pods, "hello");
  await expectLivePods(cluster);
  assert.deepEqual(await members.voters(first), voters);
  assert.match(await migration("status"), /^Migration: migrating/m);

  // Changing the image back is no way back, but it loses nothing.
  await kubectl("set", "image", `pod/${last}`, `etcd=${etcdImage}`);
  await until(async () => assert.match(await kubectl("logs", last), /invalid database/));
  await members.ask(first, ["put", "greeting", "again"]);
  await kubectl("delete", `pod/${last}`);
  await members.expectGreeting(pods, "again");

  await migration("finish");
  assert.match(await migration("status"), /^Migration: finished/m);
}
