// Builds and runs images without a registry: podman with a directory of its own, on a base made from Debian's packages.
import { execFile, execFileSync } from "node:child_process";
import { chmod, mkdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";

/** Debian 13, which the Dockerfile begins with. */
const suite = "trixie";

/** Writes the command `podman` into `directory`, which also gets its images, containers and settings. */
export async function preparePodman(directory: string): Promise<void> {
  const program = execFileSync("sh", ["-c", "command -v podman"], { encoding: "utf8" }).trim();
  const files = {
    // By default podman raises these limits, which not every root may do, and asks systemd, which not every machine runs.
    "containers.conf": `[containers]
netns = "none"
default_ulimits = ["nofile=4096:4096", "nproc=4096:4096"]
[engine]
cgroup_manager = "cgroupfs"
`,
    "home/.config/containers/registries.conf": "unqualified-search-registries = []\n",
    "home/.config/containers/policy.json": '{ "default": [{ "type": "insecureAcceptAnything" }] }\n',
    podman: `#!/bin/sh
export HOME='${directory}/home' CONTAINERS_CONF='${directory}/containers.conf'
export BUILDAH_LAYERS=false PODMAN_IGNORE_CGROUPSV1_WARNING=1
case $1 in
  build) shift; set -- build --pull=never --network=none "$@" ;;
  run) shift; set -- run --pull=never "$@" ;;
esac
exec '${program}' --root '${directory}/images' --runroot '${directory}/run' "$@"
`,
  };
  await mkdir(join(directory, "home/.config/containers"), { recursive: true });
  for (const [name, text] of Object.entries(files)) await writeFile(join(directory, name), text);
  await chmod(join(directory, "podman"), 0o755);
}

/** Makes a tar archive with the part of the base image that the Dockerfile and the executable need. */
export async function makeBaseArchive(path: string): Promise<void> {
  const packages = ["--variant=essential", "--include=passwd,libstdc++6,libatomic1"];
  await promisify(execFile)("mmdebstrap", ["--quiet", ...packages, suite, path], { timeout: 600_000 });
}

/** The name under which the Dockerfile finds its base. */
export async function baseImage(): Promise<string> {
  const dockerfile = await readFile(join(import.meta.dirname, "../../contrib/container/Dockerfile"), "utf8");
  return `localhost/${/^FROM (\S+)/m.exec(dockerfile)?.[1]}`;
}
