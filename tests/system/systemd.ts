// Runs contrib/systemd/quorate.service and the drop-in of docs/deploy.md under a real systemd.
// Needs root, cgroup v1 and dist/quorate. With --kube-bench, it builds kube-bench with Go and runs that too.
import { join } from "node:path";
import { skipSuite } from "@quorate/tests-harness";
import { temporaryDirectory } from "./binary/processes.ts";
import { needs, needsExecutable } from "./chart/helm.ts";
import { launch, needsSandbox } from "./sandbox/launch.ts";
import { buildKubeBench } from "./systemd/kube-bench.ts";

const hasKubeBench = process.argv.includes("--kube-bench");
const obstacle =
  (hasKubeBench && needs("go", "openssl")) ||
  needs("/lib/systemd/systemd", "systemctl", "useradd", "setpriv") ||
  needsExecutable ||
  needsSandbox();
if (obstacle) skipSuite("the systemd unit", obstacle);

using work = temporaryDirectory();
const words = [work.path, ...(hasKubeBench ? [buildKubeBench(work.path)] : [])];
process.exitCode = (await launch(240_000, join(import.meta.dirname, "systemd/run-unit.ts"), ...words)) ? 0 : 1;
