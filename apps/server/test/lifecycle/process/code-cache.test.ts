import { cpSync, mkdirSync, readdirSync, readFileSync, statSync, utimesSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join } from "node:path";
import { Script } from "node:vm";
import { describe, expect, it } from "vitest";
import { codeFolder, freeBuffer, packCode, scriptText } from "../../../src/lifecycle/process/code-cache-file.js";
import { CodeCache } from "../../../src/lifecycle/process/code-cache.js";
import { scratchDirectory } from "./scratch.js";

const require = createRequire(import.meta.url);

/** A bundle of two files that need each other and one of Node's modules. */
function buildBundle(): string {
  const directory = scratchDirectory();
  const main = `const { sep } = require("node:path"); exports.name = "main"; exports.text = () => require("./part.js").name() + sep + __filename;`;
  writeFileSync(join(directory, "main.js"), main);
  writeFileSync(
    join(directory, "part.js"),
    `const main = require("./main.js"); exports.name = () => "part of " + main.name;`,
  );
  return directory;
}

/** Runs the bundle in the way a start does. @returns what it says. */
async function start(directory: string, cache: string | undefined): Promise<string> {
  const code = new CodeCache({
    directory,
    read: (file) => readFileSync(join(directory, file)),
    require,
    cache,
  });
  const said = (code.run("main.js") as { text(): string }).text();
  await code.save();
  return said;
}

/** The kept files with their contents and the numbers of their inodes, which change when a file is written anew. */
function keptIn(cache: string): Map<string, { bytes: Buffer; inode: number }> {
  const [version = ""] = readdirSync(cache);
  const directory = join(cache, version);
  const read = (name: string) => ({
    bytes: readFileSync(join(directory, name)),
    inode: statSync(join(directory, name)).ino,
  });
  return new Map(readdirSync(directory).map((name) => [join(directory, name), read(name)]));
}

describe("discard", () => {
  it("frees large bytes, and leaves a pool that is padded as in Node 26", () => {
    const [large, pool] = [new Uint8Array(Buffer.poolSize + 64), new Uint8Array(Buffer.poolSize + 64)];
    freeBuffer(large.subarray(8));
    freeBuffer(pool.subarray(64, 1000));
    expect([large.length, pool.length]).toEqual([0, Buffer.poolSize + 64]);
  });
});

describe("CodeCache", () => {
  it("runs files that ask for each other and for Node's modules", async () => {
    const directory = buildBundle();
    expect(await start(directory, undefined)).toBe(`part of main/${join(directory, "main.js")}`);
  });

  it("runs a file of megabytes, and a short one after it", async () => {
    const [directory, cache] = [buildBundle(), scratchDirectory()];
    const main = `exports.name = "${"x".repeat(3e6)}".length; exports.text = () => require("./part.js").name();`;
    writeFileSync(join(directory, "main.js"), main);
    expect([await start(directory, cache), await start(directory, cache)]).toEqual([
      "part of 3000000",
      "part of 3000000",
    ]);
  });

  it("keeps the compiled code of the first start for the next ones", async () => {
    const [directory, cache] = [buildBundle(), scratchDirectory()];
    const said = await start(directory, cache);
    const kept = keptIn(cache);
    expect([...kept.keys()].map((path) => path.split("/").at(-1))).toEqual(["main.js.code", "part.js.code"]);
    expect(await start(directory, cache)).toBe(said);
    expect(keptIn(cache)).toEqual(kept);
  });

  it("does without code that was damaged or that V8 does not take, and keeps it anew", async () => {
    const [directory, cache] = [buildBundle(), scratchDirectory()];
    const said = await start(directory, cache);
    const kept = keptIn(cache);
    const [main = "", part = ""] = kept.keys();
    const bytes = kept.get(main)?.bytes ?? Buffer.alloc(0);
    writeFileSync(main, bytes.fill(7, bytes.length >> 1, (bytes.length >> 1) + 8));
    writeFileSync(part, "");
    expect(await start(directory, cache)).toBe(said);
    const mended = keptIn(cache);
    expect(mended.get(main)?.bytes).not.toEqual(bytes);
    expect(mended.get(part)?.bytes.length).toBeGreaterThan(8);
  });

  it("takes no code of another text with the same name and length", async () => {
    const [directory, cache] = [buildBundle(), scratchDirectory()];
    await start(directory, cache);
    const part = join(directory, "part.js");
    writeFileSync(part, readFileSync(part, "latin1").replace("part of", "half of"));
    expect(await start(directory, cache)).toContain("half of main");
  });

  it("runs the build's code where none is kept, unless that is damaged or from another text", async () => {
    const directory = buildBundle();
    const source = readFileSync(join(directory, "part.js"));
    // Code that says something else than its text shows which of the two has run.
    const other = Buffer.from(source.toString().replace("part of", "code of"));
    const script = new Script(scriptText(other));
    const exports: { name?: () => string } = {};
    script.runInThisContext()(exports, () => ({}));
    exports.name?.();
    const path = join(directory, "code", codeFolder, "part.js.code");
    mkdirSync(dirname(path), { recursive: true });
    const good = packCode(script.createCachedData(), source);
    const corrupt = Buffer.concat([good.subarray(0, -1), Buffer.of(~(good.at(-1) as number))]);
    const said: string[] = [];
    for (const bytes of [good, corrupt, packCode(script.createCachedData(), other), good.subarray(0, 3)]) {
      writeFileSync(path, bytes);
      // V8 would otherwise find the text in its own cache.
      const fresh = join(scratchDirectory(), "bundle");
      cpSync(directory, fresh, { recursive: true });
      said.push((await start(fresh, undefined)).slice(0, 4));
    }
    expect(said).toEqual(["code", "part", "part", "part"]);
  });

  it("forgets the code of all but the last four builds, and of nothing else", async () => {
    const [directory, cache] = [buildBundle(), scratchDirectory()];
    const kept = join(cache, `${process.version}-${process.arch}`);
    mkdirSync(kept);
    const put = (name: string, age: number): void => {
      writeFileSync(join(kept, name), "");
      utimesSync(join(kept, name), 1e9 - age, 1e9 - age);
    };
    for (let age = 0; age < 6; age++) put(`remote-pages-_${age}-abcde.js.code`, age);
    for (const name of ["remote-12345678.js.code", "ctl-12345678.cjs.code", "ctl-12345678.cjs.frequent.code"])
      put(name, 9);
    await start(directory, cache);
    expect(readdirSync(kept).sort()).toEqual([
      "ctl-12345678.cjs.code",
      "ctl-12345678.cjs.frequent.code",
      "main.js.code",
      "part.js.code",
      "remote-12345678.js.code",
      ...[0, 1, 2, 3].map((age) => `remote-pages-_${age}-abcde.js.code`),
    ]);
  });

  it("leaves nothing behind when it cannot keep the code", async () => {
    const [directory, cache] = [buildBundle(), scratchDirectory()];
    const kept = join(cache, `${process.version}-${process.arch}`);
    mkdirSync(join(kept, "main.js.code"), { recursive: true }); // where the file should go
    expect(await start(directory, cache)).toContain("part of main");
    expect(readdirSync(kept)).toEqual(["main.js.code"]);
  });

  it("runs where nothing can be kept", async () => {
    const directory = buildBundle();
    expect(await start(directory, "/dev/null/nowhere")).toContain("part of main");
  });
});
