// Runs Kubernetes' API server, controller manager and scheduler on three members with TLS.
import { deepEqual, ok } from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { SecureCluster } from "@quorate/tests-compat";
import { check, type Identity, isInstalled, makeIdentity, skip } from "@quorate/tests-harness";
import { ApiServer } from "./api-server.js";
import { checkCompaction, checkEventsEnd } from "./compaction.js";
import { Controllers } from "./controllers.js";
import { checkFaults } from "./faults.js";
import { Members } from "./members.js";
import { checkMoving } from "./moving.js";
import { checkCustomResource, checkObjects, checkSizes } from "./objects.js";
import { checkSoak } from "./soak.js";
import { checkTracing } from "./tracing.js";
import { checkUndo } from "./undo.js";
import { checkWorkloads } from "./workloads.js";

async function run(directory: string): Promise<void> {
  await using cluster = await SecureCluster.launch({ users: [] });
  const members = new Members(cluster);
  const identity = makeIdentity(directory, cluster.certificates);
  const store = { urls: cluster.members.map(({ clientUrl }) => clientUrl), certificates: cluster.certificates };
  await using usual = await ApiServer.launch(identity, store);
  await check("the API server is ready on three members with TLS", async () => {
    const { text } = await usual.client.askText("GET", "/readyz?verbose");
    for (const part of ["etcd", "etcd-readiness", "informer-sync"]) ok(text.includes(`[+]${part} ok`), text);
  });
  await checkObjects(usual.client, "cached");
  {
    // Without a watch cache each list and each watch is the store's own.
    const flags = ["--watch-cache=false", "--etcd-compaction-interval=5s", "--event-ttl=2s"];
    await using direct = await ApiServer.launch(identity, store, flags);
    await checkObjects(direct.client, "direct");
    // These wait most of the time.
    await Promise.all([
      checkCustomResource(usual.client),
      checkSizes(direct.client),
      checkEventsEnd(direct.client),
      checkCompaction(direct.client, members),
    ]);
  }
  {
    await using _controllers = await Controllers.launch(identity, usual);
    await Promise.all([checkWorkloads(usual.client), moveHere(identity)]);
  }
  await check("the API server has met no error of the store", async () => deepEqual(await usual.storeErrors(), []));
  await checkFaults(usual, cluster, members);
}

async function moveHere(identity: Identity): Promise<void> {
  const missing = ["etcd", "etcdctl"].find((program) => !isInstalled(program));
  if (missing === undefined) await checkMoving(identity);
  else skip(missing);
}

const programs = ["kube-apiserver", "kube-controller-manager", "kube-scheduler", "kubectl"];
const missing = programs.find((program) => !isInstalled(program));
if (missing !== undefined) skip(missing);
else {
  const directory = mkdtempSync(join(tmpdir(), "quorate-kubernetes-"));
  try {
    await run(directory);
    await checkUndo(directory);
    await checkTracing(directory);
    await checkSoak({ minutes: 0, seed: Number(process.env.SEED ?? 1) });
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}
