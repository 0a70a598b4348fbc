// Runs the kubeadm suite of tests/programs. Unless PEER_ETCD names an etcd, it builds the one that a forgotten flag starts.
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { buildReference } from "../../scripts/ci/build-etcd.ts";

const repository = join(import.meta.dirname, "../..");
const { PEER_ETCD: named } = process.env;
const peer = named || buildReference();
const words = [join(repository, "tests/programs/dist/kubeadm/main.js"), `--peer=${peer}`];
process.exitCode = spawnSync(process.execPath, words, { stdio: "inherit" }).status ?? 1;
