// Runs the release's command against a registry on loopback, and installs each package from it by name.
import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Background } from "../../../tests/harness/dist/index.js";
import { closureOf, libraries, manifestOf, root } from "../pack-packages.ts";
import { type Context, run } from "./context.ts";
import { writeExamples } from "./readmes.ts";
import { runExample } from "./run-example.ts";
import { type Registry, startVerdaccio } from "./verdaccio.ts";

const workflow = { GITHUB_SERVER_URL: "https://git.example", GITHUB_REPOSITORY: "owner/name" };

export async function checkRegistry({ work, check }: Context): Promise<void> {
  const publishers = { "@quorate/mvcc": "owner", "**": "$authenticated" };
  await using registry = await startVerdaccio(join(work, "verdaccio"), publishers);
  const [owner, guest] = [await registry.addUser("owner"), await registry.addUser("guest")];
  const published = async () => (await registry.manifests()).map(({ name }) => String(name).replace("@quorate/", ""));

  /**
   * The command inherits no variable but PATH, and none of the user's configuration. Its only credential is for this
   * registry, and without a credential npm sends a package nowhere.
   */
  async function publish(token: string, status: number, output: RegExp, ...flags: string[]): Promise<void> {
    const home = mkdtempSync(join(work, "home-"));
    const credential = token === "" ? "" : `${registry.url.replace("http:", "")}:_authToken=${token}\n`;
    // The scope's setting must lose against --registry.
    writeFileSync(
      join(home, ".npmrc"),
      `registry=${registry.url}\n@quorate:registry=${registry.url}wrong/\n${credential}`,
    );
    const env = { ...workflow, PATH: process.env.PATH, HOME: home, npm_config_globalconfig: join(home, "none") };
    const script = join(root, "scripts/release/publish.ts");
    const words = [process.execPath, script, "--unreleased", "--registry", registry.url, ...flags];
    await using command = new Background(words, { cwd: home, env });
    assert.equal(await command.ended, status, command.log);
    assert.match(command.log, output);
  }

  await check("nothing is published without credentials, or without the provenance that was asked for", async () => {
    await publish("", 1, /ENEEDAUTH/);
    await publish(owner, 1, /provenance generation not supported/, "--provenance");
    assert.deepEqual(await published(), []);
  });
  await check("a failed publication leaves no package without its dependencies", async () => {
    await publish(guest, 1, /did not publish @quorate\/mvcc/);
    const names = await published();
    assert.ok(names.includes("common"));
    assert.deepEqual(closureOf(names).sort(), names.sort());
  });
  await check("the next run publishes the remaining public packages, with the workflow's repository", async () => {
    const before = (await published()).length;
    await publish(owner, 0, new RegExp(`Published ${libraries.length - before} packages; .* had ${before}\\.`));
    assert.deepEqual((await published()).sort(), libraries.toSorted());
    const wal = (await registry.manifests()).find(({ name }) => name === "@quorate/wal");
    const url = "git+https://git.example/owner/name.git";
    assert.deepEqual(wal?.repository, { type: "git", url, directory: "packages/wal" });
  });
  for (const name of libraries)
    await check(`npm install @quorate/${name}`, () => checkInstallation(name, join(work, "registry", name), registry));
}

/** The package alone brings what its entry points need. Other publishers' packages come from the user's registry. */
async function checkInstallation(name: string, project: string, registry: Registry): Promise<void> {
  mkdirSync(project, { recursive: true });
  writeFileSync(join(project, "package.json"), '{ "type": "module" }');
  writeFileSync(join(project, ".npmrc"), `@quorate:registry=${registry.url}\n`);
  await run(project, "npm", "install", "--no-audit", "--no-fund", `@quorate/${name}`);
  const entryPoints = Object.keys(manifestOf(name).exports).map((path) => `@quorate/${name}${path.slice(1)}`);
  writeFileSync(join(project, "imports.js"), entryPoints.map((one) => `import "${one}";\n`).join(""));
  await run(project, process.execPath, "imports.js");
  // These load their worker threads and native addons only when they are used.
  if (name === "wal" || name === "mvcc")
    for (const file of await writeExamples(name, project)) await runExample(project, file);
}
