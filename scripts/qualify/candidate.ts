// Makes the programs that a qualification runs: the release candidate, the previous release and etcd.
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, symlinkSync } from "node:fs";
import { delimiter, join, resolve } from "node:path";
import { buildEtcd } from "../ci/build-etcd.ts";
import { cutRelease } from "../release/cut.ts";
import { versionOf } from "../release/version-copies.ts";
import { plant } from "./defects.ts";
import { partOf } from "./fingerprint.ts";

/** The newest etcd. Older ones are refused: 3.7.1, for one, sends Raft messages in an order that slows its clusters. */
const etcdRelease = "3.7.5";
/** Variables that would shorten a suite, replace a program under test or lead back to the checkout. */
const ignored =
  /^(QUORATE|ETCD|RELEASED_|npm_(package|lifecycle|config_local)|((SIM_|CHAOS_|ARCHIVE_)?(SEEDS?|ROUNDS|RUNS)|NODE_OPTIONS)$)/;

export type Release = Readonly<{ commit: string; version: string }>;

const git = (cwd: string, ...words: string[]): string =>
  execFileSync("git", words, { cwd, encoding: "utf8" }).trimEnd();

function environmentOf(clone: string): NodeJS.ProcessEnv {
  const inherited = Object.fromEntries(Object.entries(process.env).filter(([name]) => !ignored.test(name)));
  return { ...inherited, PATH: [join(clone, "node_modules/.bin"), process.env.PATH].join(delimiter) };
}

function cloneAt(root: string, commit: string, clone: string): void {
  git(root, "clone", "--quiet", "--no-checkout", ".", clone);
  git(clone, "checkout", "--quiet", "-B", "candidate", commit);
}

/** Clones HEAD and releases `version` in the clone, so that it has the files that `npm run release` will tag. @returns HEAD. */
export function cloneCandidate(root: string, version: string, clone: string): string {
  const changed = git(root, "status", "--porcelain", "--no-renames", "--untracked-files=all").split("\n");
  const relevant = changed.filter((line) => line !== "" && partOf(line.slice(3)) !== "manual");
  if (relevant.length > 0) throw new Error(`commit or remove these changes first:\n${relevant.join("\n")}`);
  const head = git(root, "rev-parse", "HEAD");
  cloneAt(root, head, clone);
  const settings = {
    "user.name": "qualify",
    "user.email": "qualify@localhost",
    "commit.gpgSign": "no",
    "tag.gpgSign": "no",
  };
  for (const setting of Object.entries(settings)) git(clone, "config", ...setting);
  if (version !== versionOf(clone)) cutRelease(clone, version, () => {});
  // Some suites read optional test data from beside the repository.
  if (existsSync(join(root, "../shared"))) symlinkSync(join(root, "../shared"), join(clone, "../shared"));
  return head.slice(0, 8);
}

/** Builds the executable. @returns the environment in which suites and benchmarks start it. */
export function buildCandidate(clone: string, commit: string, defect: string | undefined): NodeJS.ProcessEnv {
  const env = { ...environmentOf(clone), QUORATE_COMMIT: commit };
  execFileSync("sh", ["scripts/setup.sh"], { cwd: clone, env, stdio: "inherit" });
  if (defect !== undefined) plant(clone, defect);
  execFileSync("sh", ["scripts/release/binary.sh"], {
    cwd: clone,
    env: { ...env, QUORATE_BUILT: "true" },
    stdio: "inherit",
  });
  const bin = join(clone, "../bin");
  mkdirSync(bin);
  for (const name of ["quorate", "quoratectl", "quorateutl", "etcd", "etcdctl", "etcdutl"]) {
    symlinkSync(join(clone, "dist/quorate"), join(bin, name));
  }
  return { ...env, QUORATE_BINARY: join(bin, "quorate"), QUORATE_DIST: join(clone, "dist") };
}

/** The newest release other than `version`. It is found by the subject of its commit, because a clone may have no tags. */
export function previousRelease(root: string, version?: string): Release {
  const log = git(root, "log", "--format=%H %s", "--grep=^Release ");
  for (const [, commit = "", found = ""] of log.matchAll(/^(\w+) Release (\d+\.\d+\.\d+)$/gm)) {
    if (found !== version) return { commit, version: found };
  }
  throw new Error("the history has no earlier release; a shallow clone needs: git fetch --unshallow");
}

/** Its single executable, with the Node that it shipped. It is built once. */
export function previousExecutable(root: string, { commit }: Release, clone: string): string {
  const directory = join(root, "node_modules/.cache", `quorate-${commit}`);
  if (!existsSync(join(directory, "quorate"))) {
    cloneAt(root, commit, clone);
    execFileSync("sh", ["scripts/release/binary.sh", directory], {
      cwd: clone,
      env: environmentOf(clone),
      stdio: "inherit",
    });
  }
  return join(directory, "quorate");
}

/** The etcd that PEER_ETCD names, or one that is built with Go. */
export function newestEtcd(root: string): string {
  const directory = join(root, "node_modules/.cache", `etcd-${etcdRelease}`);
  const { PEER_ETCD: named } = process.env;
  if (!named) buildEtcd(etcdRelease, directory);
  const etcd = resolve(named || join(directory, "etcd"));
  const version = /^etcd Version: (\S+)/.exec(execFileSync(etcd, ["--version"], { encoding: "utf8" }))?.[1] ?? "0";
  if (version.localeCompare(etcdRelease, "en", { numeric: true }) >= 0) return etcd;
  throw new Error(`PEER_ETCD is etcd ${version}; unset it, or name ${etcdRelease} or newer`);
}
