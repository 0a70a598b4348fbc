// Installs Quorate as its users do, from the tarball, from a git URL, by npx and from the archive for machines without npm, each into an empty folder, and
// runs a member, a put and a get from there; the first two also embed members.
// Arguments: "tarball", "git", "npx", "archive", all when absent.
import { execFile } from "node:child_process";
import { mkdir, mkdtemp, readdir, readFile, rm, symlink } from "node:fs/promises";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { promisify } from "node:util";
import { pathToFileURL } from "node:url";
import { check } from "@quorate/tests-harness";
import { checkRestore } from "./check-restore.ts";
import { checkEmbedding } from "./embedding/check.ts";
import { startMember } from "../../scripts/ci/member.mjs";

const run = promisify(execFile);
const root = join(import.meta.dirname, "../..");
const work = await mkdtemp(join(tmpdir(), "installed-"));

// The clone that npm builds has the sources of this checkout, so it finds here what is compiled already.
process.env.TURBO_CACHE_DIR ??= join(root, ".turbo/cache");
// All ways download the same packages: the first one fills npm's cache for the others.
Object.assign(process.env, { npm_config_prefer_offline: "true", npm_config_audit: "false", npm_config_fund: "false" });

async function installGlobally(directory, what) {
  await run("npm", ["install", "--loglevel=error", "--global", "--prefix", directory, what], { cwd: directory });
  return join(directory, "lib/node_modules/quorate");
}

// Building this checkout again would replace its bundles while other sections of CI start members from them.
const alreadyBuilt = { cwd: root, env: { ...process.env, QUORATE_BUILT: "true" } };

/** Each installs into an empty directory, with the commands in its `bin`. They return where the package is. */
const ways = {
  tarball: async (directory) => {
    const { stdout } = await run("npm", ["pack", "--json", "--pack-destination", directory], alreadyBuilt);
    // What the scripts print comes before the answer.
    const [{ filename }] = JSON.parse(stdout.slice(stdout.search(/^\[$/m)));
    return installGlobally(directory, join(directory, filename));
  },
  git: (directory) => installGlobally(directory, `git+${pathToFileURL(root).href}`),
  // Nothing is installed by it: npm keeps the package in its cache, with the commands beside.
  npx: async (directory) => {
    const env = { ...process.env, npm_config_cache: join(directory, "cache") };
    const downloads = join((await run("npm", ["config", "get", "cache"])).stdout.trim(), "_cacache");
    await Promise.all([downloads, env.npm_config_cache].map((path) => mkdir(path, { recursive: true })));
    await symlink(downloads, join(env.npm_config_cache, "_cacache"));
    const what = `--package=git+${pathToFileURL(root).href}`;
    await run("npx", ["--yes", "--loglevel=error", what, "quoratectl", "version"], { cwd: directory, env });
    const kept = join(directory, "cache/_npx");
    for (const name of await readdir(kept)) {
      const modules = join(kept, name, "node_modules");
      if (!(await readdir(modules)).includes("quorate")) continue;
      await symlink(join(modules, ".bin"), join(directory, "bin"));
      return join(modules, "quorate");
    }
    throw new Error(`npx has kept no package in ${kept}`);
  },
  archive: async (directory) => {
    const { stdout } = await run("sh", ["scripts/release/archive.sh", work], alreadyBuilt);
    await run("tar", ["-xzf", stdout.trim(), "--strip-components=1", "-C", directory]);
    return directory;
  },
};

function expectEqual(what, actual, expected) {
  if (actual !== expected)
    throw new Error(`${what} printed ${JSON.stringify(actual)}, not ${JSON.stringify(expected)}`);
}

async function checkWay(way) {
  const directory = join(work, way);
  await mkdir(directory);
  const installed = await ways[way](directory);
  const bin = join(directory, "bin");
  const manifest = await readFile(join(installed, "package.json"), "utf8");
  if (manifest.includes("workspace:")) throw new Error("its manifest names packages of the workspace");
  await readFile(join(installed, "LICENSE"));

  const env = { ...process.env, PATH: `${bin}${delimiter}${process.env.PATH}` };
  const member = await startMember(join(bin, "quorate"));
  try {
    const ask = async (command, ...args) => (await run(command, args, { cwd: directory, env })).stdout;
    const endpoint = `--endpoints=${member.endpoint}`;
    expectEqual("put", await ask("quoratectl", endpoint, "put", "greeting", "hello"), "OK\n");
    expectEqual("get", await ask("quoratectl", endpoint, "get", "greeting"), "greeting\nhello\n");
    const page = await (await fetch(`${member.endpoint}/console/`)).text();
    if (!page.includes("<title>Quorate</title>")) throw new Error(`the web console is ${page}`);
    await ask("quoratectl", endpoint, "snapshot", "save", "backup.db");
    await ask("quorateutl", "snapshot", "status", "backup.db");
    await checkRestore("quorateutl", { cwd: directory, env });
    await ask("quorate-as-etcd");
    expectEqual("get", await ask(join(bin, "etcdctl"), endpoint, "get", "greeting"), "greeting\nhello\n");
    await ask(join(bin, "etcdutl"), "version");
    await ask(join(bin, "etcd"), "--version");
  } finally {
    await member.stop();
  }
  if (way === "tarball" || way === "git") {
    await checkEmbedding(installed, join(directory, "application"), { hasAllRunners: way === "tarball" });
  }
}

for (const way of process.argv.length > 2 ? process.argv.slice(2) : Object.keys(ways))
  await check(way, () => checkWay(way));
await rm(work, { recursive: true, force: true, maxRetries: 5, retryDelay: 200 });
