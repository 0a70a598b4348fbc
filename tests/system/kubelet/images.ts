// Builds the node's images and loads them into containerd.
import { spawnSync } from "node:child_process";
import { copyFileSync, existsSync, mkdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { root, run } from "../binary/processes.ts";
import { baseImage, preparePodman } from "../podman.ts";

export const pauseImage = "localhost/pause:local";

/** The path of an etcd that accepts the flags and probes of kubeadm's manifest, if there is one. */
export function findEtcd(): string | undefined {
  const script = 'command -v "$0" && "$0" --version';
  const { stdout } = spawnSync("sh", ["-c", script, process.env.PEER_ETCD ?? "etcd"], { encoding: "utf8" });
  return /^(.+)\netcd Version: 3\.[67]\./.exec(stdout)?.[1];
}

/**
 * @param cache has `base.tar`, and gets `images.tar` unless it has that already.
 * @param etcdImage the name that kubeadm's manifest has. It gets the program of `findEtcd`.
 */
export async function loadImages(env: Record<string, string>, cache: string, etcdImage: string): Promise<void> {
  const archive = join(cache, "images.tar");
  if (!existsSync(archive)) {
    await buildImages(env, join(cache, "base.tar"), etcdImage, `${archive}.part`);
    renameSync(`${archive}.part`, archive);
  }
  await run(["ctr", "--namespace=k8s.io", "images", "import", archive], { env });
}

async function buildImages(env: Record<string, string>, baseArchive: string, etcdImage: string, archive: string) {
  const directory = "/var/lib/podman";
  await preparePodman(directory);
  const program = join(directory, "podman");
  const podman = (...words: string[]) => run([program, ...words], { env });
  const base = await baseImage();
  await podman("import", baseArchive, base);

  for (const variant of [[], ["--root"], ["--etcd"]]) {
    const options = { cwd: root, env: { ...env, DOCKER: program, QUORATE_DIST: "dist" } };
    await run(["sh", "scripts/release/container.sh", ...variant], options);
  }
  // A kubelet looks for a short name under docker.io.
  const built =
    (await podman("images", "--format={{.Repository}}:{{.Tag}}")).match(/(?<=^localhost\/)quorate.*/gm) ?? [];
  for (const name of built) await podman("tag", `localhost/${name}`, `docker.io/library/${name}`);

  const context = join(directory, "context");
  mkdirSync(context);
  const steps: Record<string, string> = { [pauseImage]: 'ENTRYPOINT ["sleep", "infinity"]' };
  const etcd = findEtcd();
  if (etcd !== undefined) {
    copyFileSync(etcd, join(context, "etcd"));
    steps[etcdImage] = "COPY etcd /usr/local/bin/";
  }
  for (const [name, step] of Object.entries(steps)) {
    writeFileSync(join(context, "Dockerfile"), `FROM ${base}\n${step}\n`);
    await podman("build", "--tag", name, context);
  }

  rmSync(archive, { force: true });
  const names = [...Object.keys(steps), ...built.map((name) => `docker.io/library/${name}`)];
  await podman("save", "--multi-image-archive", "--output", archive, ...names);
}
