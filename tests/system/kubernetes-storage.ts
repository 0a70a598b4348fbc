// Runs Kubernetes' storage tests of tests/programs, with its arguments. Unless PEER_ETCD names an etcd, it builds one.
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { findEtcd } from "@quorate/tests-differential/programs";

const main = join(import.meta.dirname, "../programs/dist/kubernetes-storage/main.js");
const words = [main, `--peer=${await findEtcd()}`, ...process.argv.slice(2)];
process.exitCode = spawnSync(process.execPath, words, { stdio: "inherit" }).status ?? 1;
