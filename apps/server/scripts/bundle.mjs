// Makes the files that bin/quorate starts: the daemon and its threads, each with everything it needs, so that a start has a few files to find
// and read instead of some hundred (contributing/decisions/0014-bundled-daemon.md).
import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { isBuiltin } from "node:module";
import { fileURLToPath } from "node:url";
import { bundle, finalText } from "../../../scripts/bundler/bundle.ts";
import { licencesOf } from "../../../scripts/bundler/licences.ts";
import { sqliteAddon } from "../dist/lifecycle/process/native-addons.js";
import { embedTypes } from "./embed-types.ts";
import { placesOf } from "./places-of.mjs";

const beside = (name, file) => fileURLToPath(new URL(file, import.meta.resolve(name)));
const root = fileURLToPath(new URL("..", import.meta.url));
const directory = `${root}dist/bundle`;
// A thread is found beside the file that starts it, so all of them lie in one directory under the names that their packages give them.
const threads = {
  "api-thread": `${root}dist/serving/threads/api-thread.js`,
  "log-thread": beside("@quorate/wal", "./log-thread.js"),
  worker: beside("@quorate/mvcc", "./backend/threads/worker.js"),
  "read-worker": beside("@quorate/mvcc", "./backend/threads/read-worker.js"),
  "copy-worker": beside("@quorate/mvcc", "./backend/threads/copy-worker.js"),
  "conversion-worker": beside("@quorate/datadir", "./conversion/conversion-worker.js"),
};

// Not needed by a member that serves gRPC on plain sockets with usual settings.
const rare = new Set([
  ...[
    "child_process",
    "dns/promises",
    "fs/promises",
    "https",
    "inspector/promises",
    "module",
    "stream/promises",
    "timers/promises",
    "tls",
    "zlib",
  ].map((name) => `node:${name}`),
  // Most threads import these without using them.
  "node:crypto",
  "node:v8",
  // Not built for every system. `run-bundled.ts` loads it at the start where it is.
  "@node-rs/bcrypt",
]);

// What libraries bring and we do not use: a client for a gateway of metrics, which loads all of Node's HTTP, and the logger's own outputs.
const unused = ["/prom-client/lib/pushgateway.js", "/sonic-boom/index.js", "/thread-stream/index.js"];
const leftOut = 'module.exports = class { constructor() { throw new Error("left out of the bundle"); } };';

const input = {
  input: {
    daemon: `${root}dist/main.js`,
    embedded: `${root}dist/embed/member-thread.js`,
    ...threads,
  },
  plugins: [
    {
      name: "unused-parts",
      load: (id) => (unused.some((file) => id.endsWith(file)) ? leftOut : undefined),
    },
    {
      name: "sqlite-addon",
      // The library's fifteen small files are bundled, but for the one that finds its compiled code.
      load: (id) =>
        id.endsWith("/better-sqlite3/lib/binding.js")
          ? `exports.getBinding = () => require("${sqliteAddon}");`
          : undefined,
    },
    {
      name: "exporter-grpc",
      // The exporters require gRPC at their first export, under a name that hides this from a bundler.
      transform(code, id) {
        if (!id.includes("/@opentelemetry/otlp-grpc-exporter-base/")) return undefined;
        const hidden = '(/* @__PURE__ */ __require())("';
        const plain = code.replaceAll(hidden, 'require("'.padStart(hidden.length));
        if (/(?<!\b(require|import))\("@grpc\/grpc-js"\)/.test(plain)) throw new Error(`${id} hides gRPC in a new way`);
        return { code: plain, map: null };
      },
    },
  ],
  // `ws` would look for two optional addons, which are not shipped.
  transform: { define: { "process.env.WS_NO_BUFFER_UTIL": "true", "process.env.WS_NO_UTF_8_VALIDATE": "true" } },
  // Compiled code stays where its package manager has put it.
  external: [/^@node-rs\//, sqliteAddon],
};
const parts = await bundle(input, {
  dir: directory,
  // Builds that share a cache directory keep their code apart by these names.
  entryFileNames: ({ name }) => (name in threads ? "[name].js" : "[name]-[hash].js"),
  chunkFileNames: "[name]-[hash].js",
  sourcemap: true,
  cleanDir: true,
});

// This thread starts for each snapshot, also when memory is short. From shared files it would load several times as much code.
const copyParts = await bundle(
  { ...input, input: beside("@quorate/datadir", "./etcd-copy-worker.js"), treeshake: { moduleSideEffects: false } },
  { dir: directory, sourcemap: true },
);

// What runs the other files from memory is one file that requires none of them, since each thread begins with its text.
const loaderParts = await bundle(
  { input: { program: `${root}dist/lifecycle/process/run-bundled.js` }, treeshake: { moduleSideEffects: false } },
  { dir: directory, sourcemap: true },
);

// What `import "quorate"` loads, and what begins the thread of a member that it starts.
const embedded = parts.find(({ name, isEntry }) => isEntry && name === "embedded");
const embedParts = [
  ...(await bundle(
    { input: `${root}dist/embed/index.js`, treeshake: { moduleSideEffects: false } },
    { dir: directory, entryFileNames: "embed.cjs" },
  )),
  ...(await bundle(
    { input: { "embed-thread": `${root}dist/embed/run-thread.js` }, treeshake: { moduleSideEffects: false } },
    { dir: directory, footer: `exports.runMemberThread("${embedded.fileName}");` },
  )),
];
writeFileSync(`${directory}/embed.d.cts`, embedTypes());
const output = [...parts, ...copyParts, ...loaderParts, ...embedParts];

const daemon = output.find(({ name, isEntry }) => isEntry && name === "daemon");
const main = `// The size of the heap is set by now. V8 takes no code that was compiled with other flags, Node's own included, so the flag is taken back.
require("node:v8").setFlagsFromString("--max-semi-space-size=0");
require("./program.js").runBundled("${daemon.fileName}");
`;
writeFileSync(`${directory}/main.js`, main);
writeFileSync(`${directory}/package.json`, `{ "type": "commonjs" }\n`);

// What stays outside is looked for from here when the daemon runs.
const { dependencies } = JSON.parse(readFileSync(`${root}package.json`, "utf8"));
const own = new Set(output.map(({ fileName }) => fileName));
for (const name of new Set(
  output.flatMap(({ imports, dynamicImports }) => [...(imports ?? []), ...(dynamicImports ?? [])]),
)) {
  if (own.has(name) || isBuiltin(name) || name === sqliteAddon || dependencies[name] !== undefined) continue;
  throw new Error(`${name} stays outside of the bundle, so apps/server/package.json has to name it`);
}
for (const { fileName, map, code } of output) {
  writeFileSync(
    `${directory}/${fileName}`,
    finalText(code, (name) => rare.has(name)),
  );
  if (map) writeFileSync(`${directory}/${fileName}.places.json`, JSON.stringify(placesOf(code, map)));
}
writeFileSync(`${directory}/LICENSES.txt`, licencesOf(output.flatMap(({ moduleIds }) => moduleIds)));

// NODE_OPTIONS and similar variables would change the code.
const compile = ["--random-seed=1", "--min-semi-space-size=128", "--max-semi-space-size=128"];
execFileSync(process.execPath, [...compile, `${root}scripts/compile-code.mjs`, directory], {
  env: { LD_LIBRARY_PATH: process.env.LD_LIBRARY_PATH },
  stdio: "inherit",
});
