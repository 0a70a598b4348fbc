// Makes what the launchers start: for each program a file that begins, and its bundle.
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { crc32 } from "node:zlib";
import { bundle, finalText } from "../../../scripts/bundler/bundle.ts";
import { writeCodeCache } from "../../../scripts/bundler/code-cache.ts";
import { licencesOf } from "../../../scripts/bundler/licences.ts";
import { programParameters } from "../dist/process/code-cache.js";

const root = fileURLToPath(new URL("..", import.meta.url));
const directory = `${root}dist/bundle`;
rmSync(directory, { recursive: true, force: true });
mkdirSync(directory);

/** The commands are clients: nothing of the server in `packages/transport` may come along and be loaded by each of them. */
function checkTransport(modules) {
  const ofClient = /\/dist\/(calls|hpack)\/|\/dist\/(http2\/(protocol|frame-rules)|grpc\/status|direct-socket-io)\.js$/;
  const strange = modules.filter((id) => id.includes("/packages/transport/") && !ofClient.test(id));
  if (strange.length > 0) throw new Error(`the bundle has a part of the server in it: ${strange.join(", ")}`);
}

const [loader] = await bundle({ input: `${root}dist/process/code-cache.js` });

/**
 * Takes the global in place of the module `node:process`. A bundle that imports that looks at each of its properties first, and Bun, which the single
 * executable runs in, makes them when they are looked at: standard input and output among them.
 */
const globalProcess = {
  name: "global-process",
  resolveId: (id) => (id === "node:process" ? "\0process" : undefined),
  load: (id) => (id === "\0process" ? "export default process;" : undefined),
};

/** The modules that the programs have taken in. */
const bundled = [];

/** @param starts maps the name of each start file to the export that it calls. */
async function bundleProgram(name, { input, starts }) {
  const options = {
    input: { [name]: `${root}dist/${input}` },
    // The client's own transport is not used here, and grpc-js takes as long to load as all the rest together.
    resolve: { alias: { "@grpc/grpc-js": `${root}scripts/no-grpc.mjs` } },
    // Compiled code stays where the package manager has put it.
    external: [/^better-sqlite3$/, /^@node-rs\//],
    preserveEntrySignatures: "allow-extension",
    plugins: name === "quoratectl" ? [globalProcess] : [],
  };
  const names = `${name}-[hash].cjs`;
  const output = await bundle(options, {
    entryFileNames: names,
    // The single executable resolves only `require`.
    dynamicImportInCjs: name === "quoratectl",
    chunkFileNames: `${name}-[name]-[hash].cjs`,
    codeSplitting: name === "quorateutl",
  });
  const helpers = output.find((file) => file.name === "rolldown-runtime");
  for (const { fileName, code, isEntry, modules } of output) {
    const used = Object.keys(modules).filter((id) => modules[id].renderedLength > 0);
    checkTransport(used);
    bundled.push(...used);
    if (fileName === helpers?.fileName) continue;
    writeFileSync(
      `${directory}/${fileName}`,
      finalText(withHelpers(code, helpers), (id) => !id.startsWith(".") || isEntry),
    );
  }
  const main = output.find((file) => file.isEntry);
  const cache = `require("node:path").join(__dirname, "../../../../node_modules/.cache/quorate")`;
  const built = { node: `${process.version}-${process.arch}`, checksums: {} };
  // The chunks that the entry imports statically, such as the storage, are needed by most commands.
  for (const chunk of output.filter((file) => file.isEntry || main.imports.includes(file.fileName))) {
    if (chunk === helpers) continue;
    const path = `${directory}/${chunk.fileName}`;
    writeCodeCache(path, `${path}.code`, programParameters);
    built.checksums[`./${chunk.fileName}`] = crc32(readFileSync(`${path}.code`));
  }
  const load = `loadProgram("./${main.fileName}", require, ${cache}, ${JSON.stringify(built)})`;
  for (const [start, run] of Object.entries(starts)) {
    writeFileSync(`${directory}/${start}`, `${finalText(loader.code)}${load}.${run}();\n`);
  }
}

/** A few lines are not worth a file of their own, which each start would have to find and read. */
function withHelpers(code, helpers) {
  if (helpers === undefined) return code;
  return code.replace(
    `require("./${helpers.fileName}")`,
    () => `(() => {\nconst exports = {};\n${helpers.code}\nreturn exports;\n})()`,
  );
}

await bundleProgram("quoratectl", { input: "main.js", starts: { "start.cjs": "run" } });
// What it imports on use, the S3 SDK and the state machine, gets files of its own.
await bundleProgram("quorateutl", {
  input: "offline-main.js",
  starts: { "start-offline.cjs": "run", "start-history.cjs": "runHistory" },
});

writeFileSync(`${directory}/LICENSES.txt`, licencesOf(bundled));
