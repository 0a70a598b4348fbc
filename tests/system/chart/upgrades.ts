// Upgrades a release of the released chart, then tries the upgrades that would cost its quorum.
import assert from "node:assert/strict";
import { join } from "node:path";
import { versionOf } from "../../../scripts/release/version-copies.ts";
import { eventually } from "@quorate/tests-harness";
import { root, run, temporaryDirectory } from "../binary/processes.ts";
import { chart } from "./helm.ts";
import { missingImage } from "./pod.ts";

const released = "ee92b513";

/** Replaces the guide's release. @param enter the words that run a command in a pod. */
export async function checkUpgrades(env: Record<string, string>, enter: (pod: string) => string[]): Promise<void> {
  const kubectl = (...words: string[]) => run(["kubectl", ...words], { env });
  const helm = (...words: string[]) => run(["helm", ...words], { env });
  const ctl = (...words: string[]) => run([...enter("quorate-1"), "quoratectl", ...words], { env });
  // With --reuse-values, the values that the released chart did not have are absent.
  const upgrade = (...values: string[]) =>
    helm("upgrade", "quorate", chart, "--reuse-values", ...values.flatMap((value) => ["--set", value]));
  const rollout = () => kubectl("rollout", "status", "statefulset/quorate");
  const podIds = () => kubectl("get", "pods", "-o", "jsonpath={.items[*].metadata.uid}");
  async function takeDown(pod: string): Promise<void> {
    await kubectl("set", "image", `pod/${pod}`, `quorate=${missingImage}`);
    await kubectl("wait", "--for=jsonpath={.status.containerStatuses[0].started}=false", `pod/${pod}`, "--timeout=2m");
  }

  await helm("uninstall", "quorate");
  await kubectl("delete", "pvc", "-l", "app.kubernetes.io/instance=quorate");
  using old = temporaryDirectory();
  const unpack = `git archive ${released} contrib/helm contrib/prometheus | tar -x -C "$0"`;
  await run(["bash", "-o", "pipefail", "-c", unpack, old.path], { cwd: root });
  // Both charts get the one image that a kubelet has. A change of image would rightly restart the pods.
  await helm(
    "install",
    "quorate",
    join(old.path, "contrib/helm/quorate"),
    `--set=antiAffinity=preferred,image.tag=${versionOf(root)}`,
  );
  await rollout();
  await ctl("put", "greeting", "hello");
  const before = await podIds();
  await upgrade();
  await rollout();
  assert.equal(await podIds(), before, "the new chart alone restarts no pod");

  await assert.rejects(upgrade("replicas=1"), /quorate-1 is still a member/);
  await assert.rejects(upgrade("tls.peerSecret=peers"), /changes the members' peer URLs from http:.* to https:/);

  // With or without MaxUnavailableStatefulSet, this upgrade would restart the survivor of a lost quorum.
  await Promise.all([takeDown("quorate-0"), takeDown("quorate-1")]);
  await kubectl("wait", "--for=condition=Ready=false", "pod/quorate-2", "--timeout=2m");
  const rejection = /(restarting quorate-2 would stop a member|still run: quorate-2\.).*skipQuorumCheckForRevision=3/;
  await assert.rejects(upgrade("podLabels.round=one"), rejection);
  await upgrade("skipQuorumCheckForRevision=3");
  await assert.rejects(upgrade("podLabels.round=one"), /skipQuorumCheckForRevision=4/);
  assert.equal(await podIds(), before);
  await kubectl("delete", "pod", "quorate-0", "quorate-1");
  await eventually(() => kubectl("wait", "--for=condition=Ready", "pod/quorate-0", "pod/quorate-1", "pod/quorate-2"));

  // In both orders this pod is replaced first, so the upgrade is safe, and repairs it.
  await takeDown("quorate-2");
  await kubectl("create", "secret", "generic", "root", "--from-literal=password=secret");
  await upgrade("podLabels.round=two", "auth.enabled=true,auth.rootSecret=root");
  await rollout();
  assert.equal(await ctl("get", "greeting"), "greeting\nhello\n");

  // That upgrade has enabled authentication. A pod that has lost its volume joins with the root password.
  assert.match(await ctl("auth", "status"), /Authentication Status: true/);
  const voterId = async () =>
    /^(\w+), started, quorate-2, .*false$/m.exec(await ctl("member", "list"))?.[1] ?? assert.fail("not a voter");
  const lostId = await voterId();
  await kubectl("delete", "pvc", "data-quorate-2", "--wait=false");
  await kubectl("delete", "pod", "quorate-2");
  await eventually(async () => assert.notEqual(await voterId(), lostId));
  await kubectl("wait", "--for=condition=Ready", "pod/quorate-2", "--timeout=2m");

  // Pods that are only down are still members, and the quorum returns with them.
  await Promise.all([takeDown("quorate-1"), takeDown("quorate-2")]);
  await assert.rejects(upgrade("replicas=1"), /quorate-1 is down and may still be a member/);
}
