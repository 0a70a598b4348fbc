// etcd's operator: no security context, no probes, and a volume that only root can write.
// See buildMemberPod in internal/controller/pods.go of github.com/etcd-io/etcd-operator, at 0b08a700.
import assert from "node:assert/strict";
import { Members } from "./members.ts";
import { apply, claim, headlessService, kubectl, memberPod } from "./resources.ts";

const cluster = "operator";
const pods = ["operator-0", "operator-1", "operator-2"] as const;
const members = new Members(cluster);

/** A member's initial cluster ends with itself, also when its pod is created again. */
function podOf(image: string, ordinal: 0 | 1 | 2): object {
  const name = pods[ordinal];
  const variables = {
    ETCD_INITIAL_CLUSTER_STATE: ordinal === 0 ? "new" : "existing",
    ETCD_INITIAL_CLUSTER: members.initialCluster(pods.slice(0, ordinal + 1)),
    ETCD_DATA_DIR: "/var/lib/etcd",
  };
  const container = {
    name: "etcd",
    image,
    command: ["/usr/local/bin/etcd"],
    args: [
      `--name=${name}`,
      "--listen-peer-urls=http://0.0.0.0:2380",
      "--listen-client-urls=http://0.0.0.0:2379",
      `--initial-advertise-peer-urls=${members.peerUrl(name)}`,
      `--advertise-client-urls=${members.clientUrl(name)}`,
    ],
    env: Object.entries(variables).map(([name, value]) => ({ name, value })),
    volumeMounts: [{ name: "data", mountPath: "/var/lib/etcd" }],
  };
  return memberPod(cluster, name, { containers: [container] });
}

export async function checkEtcdOperator(image: string): Promise<void> {
  const [seed, second, last] = pods;
  await apply(headlessService(cluster), ...pods.map(claim), podOf(image, 0));
  await members.ask(seed, ["put", "greeting", "hello"]);
  for (const ordinal of [1, 2] as const) await members.grow(seed, pods[ordinal], () => apply(podOf(image, ordinal)));
  await members.expectGreeting(pods, "hello");
  const voters = await members.voters(seed);
  assert.deepEqual(Object.keys(voters).sort(), pods);

  // The image asks for a migration, but a new cluster must not be in one: it would have neither checksums nor repairs.
  const status = await kubectl("exec", seed, "--", "etcdctl", "migration", "status");
  assert.match(status, /^Migration: none/m);

  await kubectl("delete", `pod/${seed}`);
  await members.ask(second, ["put", "greeting", "again"]);
  await apply(podOf(image, 0));
  await members.expectGreeting([seed], "again");
  assert.deepEqual(await members.voters(seed), voters);

  await members.ask(seed, ["member", "remove", voters[last] ?? ""]);
  await kubectl("delete", `pod/${last}`);
  await members.ask(seed, ["put", "greeting", "smaller"]);
  await members.expectGreeting([second], "smaller");
  assert.deepEqual(Object.keys(await members.voters(second)).sort(), [seed, second]);
}
