// Runs the commands of docs/kubernetes.md, then the checks that need a cluster. chart.ts starts this as the first process of new network and PID namespaces.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { inspect } from "node:util";
import { Background } from "@quorate/tests-harness";
import { extract } from "../../../scripts/guides/extract.ts";
import { root, temporaryDirectory } from "../binary/processes.ts";
import { startControlPlane } from "./control-plane.ts";
import { PodRunner } from "./pod-runner.ts";
import { checkResources } from "./resources.ts";
import { checkUpgrades } from "./upgrades.ts";

const limitMs = 720_000;

/**
 * `kubectl exec` needs a kubelet, so it is replaced. It must not reach the processes of a deleted pod, which the API server
 * forgets at once here. One line, to keep the guide's line numbers.
 */
const prelude = [
  'guide_block() { echo "--- line $1, $SECONDS s"; }',
  'delete_pod() { local uid=$(command kubectl get pod "$1" -o jsonpath={.metadata.uid}); command kubectl delete pod "$1"; while grep -qs "$uid" "$TMPDIR/exec-$1"; do sleep 0.2; done; }',
  'kubectl() { if [ "$1" = exec ]; then local pod=$2; shift 3; sh "$TMPDIR/exec-$pod" "$@"; elif [ "$1 $2" = "delete pod" ]; then delete_pod "$3"; else command kubectl "$@"; fi; }',
  "trap 'echo \"failed at line $LINENO\"' ERR; ",
].join("; ");

async function runGuide(): Promise<boolean> {
  using work = temporaryDirectory();
  const pods = new PodRunner(work.path);
  await pods.makeNetwork();
  const env = { ...(await startControlPlane(work.path)), CHECKOUT: root, TMPDIR: work.path };
  const { script } = extract(readFileSync(join(root, "docs/kubernetes.md"), "utf8"));
  const guide = new Background(["bash", "-ec", prelude + script], { env });
  const finished = guide.ended.then(async (status) => {
    if (status !== 0) return status;
    await checkResources(env);
    await checkUpgrades(env, (pod) => ["sh", join(work.path, `exec-${pod}`)]);
    return 0;
  });
  const outcome = await Promise.race([finished.catch(inspect), pods.follow(), sleep(limitMs, "no end")]);
  console.log(guide.lines.slice(-150).join("\n"), `\nthe guide ended with: ${outcome}`);
  for (const { name, lines } of outcome === 0 ? [] : pods.logs.slice(-8)) {
    console.log(`--- ${name}\n${lines.slice(-8).join("\n")}`);
  }
  // All other processes of this PID namespace, so that none writes to the directory while it is removed.
  process.kill(-1, "SIGKILL");
  return outcome === 0;
}

if (process.pid !== 1) throw new Error("run tests/system/chart.ts, which makes the namespaces");
process.exit((await runGuide()) ? 0 : 1);
