// Builds the container's image with podman on a base made from Debian's packages, and runs it as people run etcd's image. It keeps everything in a directory
// of its own, and asks no registry. With QUORATE_DIST=dist it takes the executable that is built already.
import { execFile, spawnSync } from "node:child_process";
import { mkdir, mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { check, eventually, findFreePort, isInstalled, skip } from "@quorate/tests-harness";
import { baseImage, makeBaseArchive, preparePodman } from "./podman.ts";

const run = promisify(execFile);
const root = join(import.meta.dirname, "../..");
const buildMs = 600_000;
const commandMs = 60_000;
const askEveryMs = 200;
const directory = await mkdtemp(join(tmpdir(), "container-"));
const podman = join(directory, "podman");

/** @returns {Promise<string>} what the command has printed */
async function ask(...words) {
  return (await run(podman, words, { timeout: commandMs })).stdout;
}

/** Puts the image that the recipe begins with in its place. */
async function makeBase() {
  const archive = join(directory, "base.tar");
  await makeBaseArchive(archive);
  await ask("import", archive, await baseImage());
  await rm(archive);
  await ask("run", "--rm", await baseImage(), "true");
}

/** What is missing for the checks, in words; `undefined` when nothing is. */
async function findObstacle() {
  for (const program of ["podman", "mmdebstrap"]) {
    if (!isInstalled(program)) return `${program} is not installed`;
  }
  await preparePodman(directory);
  const startedAt = performance.now();
  return makeBase().then(
    () => console.log(`plain Debian made in ${Math.round((performance.now() - startedAt) / 1000)} s`),
    (error) => `no container of plain Debian runs here: ${error.message}`,
  );
}

function expectEqual(what, actual, expected) {
  if (actual !== expected) throw new Error(`${what}: ${JSON.stringify(actual)}, not ${JSON.stringify(expected)}`);
}

/** Waits until the member in the container answers a quoratectl there. */
async function untilHealthy(container) {
  try {
    return await eventually(() => ask("exec", container, "quoratectl", "endpoint", "health"), { everyMs: askEveryMs });
  } catch (error) {
    throw new Error(`not healthy: ${error.message}${await ask("logs", container)}`);
  }
}

function build(...words) {
  const env = { ...process.env, DOCKER: podman };
  return run("sh", ["scripts/release/container.sh", ...words], { cwd: root, env, timeout: buildMs });
}

/** The image that the Helm chart asks for by default. */
async function imageOfChart() {
  const read = (name) => readFile(join(root, "contrib/helm/quorate", name), "utf8");
  const repository = /^ {2}repository: (\S+)$/m.exec(await read("values.yaml"))?.[1];
  return `${repository}:${/^appVersion: "(.+)"$/m.exec(await read("Chart.yaml"))?.[1]}`;
}

const checks = {
  "is built": () => build(),

  "has the tag that the Helm chart asks for": async () => {
    expectEqual("user", await ask("run", "--rm", await imageOfChart(), "id", "-un"), "quorate\n");
  },

  "has a variant that runs as root": async () => {
    await build("--root");
    expectEqual("user", await ask("run", "--rm", `${await imageOfChart()}-root`, "id", "-un"), "root\n");
  },

  "has a variant with the user, directory and command of etcd's image": async () => {
    await build("--etcd", "replacement");
    await ask("run", "--detach", "--name=replacement", "replacement");
    await untilHealthy("replacement");
    const owner = await ask("exec", "replacement", "stat", "--format=%U", "/var/lib/etcd/default.etcd/member");
    expectEqual("owner", owner, "root\n");
    await ask("stop", "--time=50", "replacement");
  },

  "keeps its data in the volume, and ends well on SIGTERM": async () => {
    await ask("run", "--detach", "--name=first", "--volume=kept:/var/lib/quorate", "quorate");
    await untilHealthy("first");
    expectEqual("put", await ask("exec", "first", "quoratectl", "put", "greeting", "hello"), "OK\n");
    await ask("stop", "--time=50", "first");
    expectEqual("exit code", await ask("inspect", "--format={{.State.ExitCode}}", "first"), "0\n");
    await ask("rm", "first");
    // Another container with a command of its own that names no directory.
    const command = [
      "etcd",
      "--listen-client-urls=http://0.0.0.0:2379",
      "--advertise-client-urls=http://localhost:2379",
    ];
    // Nothing but the volume can be written to.
    const flags = ["--name=second", "--volume=kept:/var/lib/quorate", "--read-only", "--read-only-tmpfs=false"];
    await ask("run", "--detach", ...flags, "quorate", ...command);
    await untilHealthy("second");
    expectEqual("get", await ask("exec", "second", "etcdctl", "get", "greeting"), "greeting\nhello\n");
    await ask("stop", "--time=50", "second");
  },

  "opens what an earlier image has stored, at the top of the volume": async () => {
    const earlier = ["quorate", "--data-dir=/var/lib/quorate"];
    await ask("run", "--detach", "--name=earlier", "--volume=earlier:/var/lib/quorate", "quorate", ...earlier);
    await untilHealthy("earlier");
    await ask("exec", "earlier", "quoratectl", "put", "greeting", "hello");
    await ask("stop", "--time=50", "earlier");
    await ask("run", "--detach", "--name=later", "--volume=earlier:/var/lib/quorate", "quorate");
    await untilHealthy("later");
    expectEqual("get", await ask("exec", "later", "quoratectl", "get", "greeting"), "greeting\nhello\n");
    await ask("stop", "--time=50", "later");
  },

  "takes ETCD_ variables, and answers from outside": async () => {
    const [client, peer] = [`http://127.0.0.1:${await findFreePort()}`, `http://127.0.0.1:${await findFreePort()}`];
    const variables = {
      ETCD_NAME: "one",
      ETCD_LISTEN_CLIENT_URLS: client,
      ETCD_ADVERTISE_CLIENT_URLS: client,
      ETCD_LISTEN_PEER_URLS: peer,
      ETCD_INITIAL_ADVERTISE_PEER_URLS: peer,
      ETCD_INITIAL_CLUSTER: `one=${peer}`,
      ETCDCTL_ENDPOINTS: client,
    };
    const flags = Object.entries(variables).map(([name, value]) => `--env=${name}=${value}`);
    await ask("run", "--detach", "--name=variables", "--network=host", ...flags, "quorate");
    await untilHealthy("variables");
    const outside = async (...words) =>
      (await run(join(root, "bin/quoratectl"), [`--endpoints=${client}`, ...words])).stdout;
    expectEqual("put", await outside("put", "greeting", "hello"), "OK\n");
    expectEqual("get", await outside("get", "greeting"), "greeting\nhello\n");
    expectEqual("name", (await outside("member", "list")).split(", ")[2], "one");
  },

  "takes the command of etcd's image, with a directory of the host": async () => {
    const data = join(directory, "data");
    await mkdir(data);
    const mount = `--mount=type=bind,source=${data},destination=/etcd-data`;
    const command = [
      "/usr/local/bin/etcd",
      "--name=s1",
      "--data-dir=/etcd-data",
      "--initial-cluster=s1=http://0.0.0.0:2380",
    ];
    const urls = ["listen-client", "advertise-client"].map((name) => `--${name}-urls=http://0.0.0.0:2379`);
    const peerUrls = ["listen-peer", "initial-advertise-peer"].map((name) => `--${name}-urls=http://0.0.0.0:2380`);
    await ask("run", "--detach", "--name=s1", "--user=0", mount, "quorate", ...command, ...urls, ...peerUrls);
    await untilHealthy("s1");
    expectEqual("put", await ask("exec", "s1", "/usr/local/bin/etcdctl", "put", "foo", "bar"), "OK\n");
    await readFile(join(data, "member/snap/db"));
  },
};

/** Removes the directory. What podman starts when a container ends may still mount the images on themselves, for a moment. */
async function removeAll() {
  await eventually(() => {
    spawnSync("umount", ["--lazy", join(directory, "images/overlay")]);
    return rm(directory, { recursive: true, force: true });
  });
}

try {
  const obstacle = await findObstacle();
  if (obstacle !== undefined) skip("the image", obstacle);
  else for (const [name, body] of Object.entries(checks)) await check(`the image ${name}`, body);
} finally {
  // Not every failure leaves a podman that can clean up.
  spawnSync(podman, ["rm", "--all", "--force", "--time=0"], { timeout: commandMs });
  await removeAll();
}
