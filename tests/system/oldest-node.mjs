// @ts-check
// Installs the oldest Node of each line in `engines`, and the newest ones, from npm and runs the tests of an installed product on it: gRPC, the JSON gateway, an offer to
// upgrade to h2c, WebSocket, TLS, authentication, snapshots, both command lines and the proxy. It also runs the unit tests of the code that uses Node's internals.
import { execFile } from "node:child_process";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { report } from "@quorate/tests-harness";

const run = promisify(execFile);
const root = join(import.meta.dirname, "../..");
/** @type {(program: string, words: string[], options: object) => Promise<void>} Prints the runner's report in one piece. */
const runTests = async (program, words, options) => {
  const result = await run(program, words, options).catch((error) => error);
  console.log(result.stdout);
  if (result instanceof Error) throw result;
};
/** The lock file brings the newest Node 24. */
const newestVersions = ["22.24.0", "26.15.1"];
/** By package: zstd contexts, `latin1Slice`, `utf8Slice`, the handles of sockets, where HTTP responses are buffered, and certificate chains. */
const testsOfInternals = {
  "packages/mvcc": ["test/backend/record-format.test.ts", "test/write-buffer.test.ts"],
  "packages/state-machine": ["entry-codec"],
  "packages/transport": [
    "test/direct-socket-io.test.ts",
    "test/http/http-call.test.ts",
    "test/http/framing.test.ts",
    "test/listener/tls.test.ts",
  ],
  "tests/certificates": [
    "test/sessions.test.ts",
    "test/weak-keys.test.ts",
    "test/presented-chain.test.ts",
    "test/corrupt-record.test.ts",
  ],
};

/**
 * @param {string} range such as "^22.15.0 || >=24"
 * @returns {string[]} the first version of each alternative
 */
function oldestVersions(range) {
  return range.split("||").map((part) => {
    const [major, minor = "0", patch = "0"] = part.match(/\d+/g) ?? [];
    return `${major}.${minor}.${patch}`;
  });
}

/**
 * @param {string} version
 * @param {string} directory an empty one
 */
async function check(version, directory) {
  const node = join(directory, "node_modules/node/bin/node");
  try {
    const flags = ["--prefer-offline", "--no-audit", "--no-fund"];
    await run("npm", ["install", "--prefix", directory, ...flags, `node@${version}`]);
    const found = (await run(node, ["--version"])).stdout.trim();
    if (found !== `v${version}`) throw new Error(`npm has installed Node ${found}`);
    await runTests(join(root, "node_modules/.bin/vitest"), ["run", "test/process/installation.test.ts"], {
      cwd: join(root, "tests/compat"),
      env: { ...process.env, QUORATE_TEST_NODE: node },
    });
    for (const [cwd, files] of Object.entries(testsOfInternals)) {
      const words = [join(root, "node_modules/vitest/vitest.mjs"), "run", ...files];
      await runTests(node, words, { cwd: join(root, cwd) });
    }
  } catch (error) {
    report(`Node ${version}`, String(error));
  }
}

const { engines } = JSON.parse(await readFile(join(root, "package.json"), "utf8"));
const work = await mkdtemp(join(tmpdir(), "oldest-node-"));
const versions = [...oldestVersions(engines.node), ...newestVersions];
await Promise.all(versions.map((version) => check(version, join(work, version))));
await rm(work, { recursive: true, force: true });
