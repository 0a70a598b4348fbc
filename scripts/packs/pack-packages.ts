// Packs workspace packages so that they install without a registry of their own.
import { execFile } from "node:child_process";
import {
  appendFileSync,
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { mainExports } from "../docs/library-api/main-exports.ts";
import { renderReference } from "../docs/library-api/render.ts";
import { openRepository, type Repository } from "../docs/repository.ts";
import { pagesOf } from "./package-pages.ts";

export const root = join(import.meta.dirname, "../..");
const scope = "@quorate/";
/** The root package: the programs and the embedded server. It needs no other workspace package. */
export const product = "quorate";
/** The folders of `packages/` that are not private, which are the packages' names without the scope. */
export const libraries = readdirSync(join(root, "packages"), { withFileTypes: true })
  .filter((entry) => entry.isDirectory() && manifestOf(entry.name).private !== true)
  .map((entry) => entry.name);

type Versions = Record<string, string>;
export type Manifest = {
  name: string;
  version: string;
  private?: boolean;
  files: string[];
  exports: Record<string, unknown>;
  types?: string;
  dependencies?: Versions;
  optionalDependencies?: Versions;
  peerDependencies?: Versions;
  devDependencies?: Versions;
  scripts?: Versions;
};

export function directoryOf(name: string): string {
  return name === product ? root : join(root, "packages", name);
}

export function manifestOf(name: string): Manifest {
  return JSON.parse(readFileSync(join(directoryOf(name), "package.json"), "utf8"));
}

function workspaceDependenciesOf(name: string): string[] {
  const names = Object.keys(manifestOf(name).dependencies ?? {});
  return names.filter((one) => one.startsWith(scope)).map((one) => one.slice(scope.length));
}

/** The packages and all workspace packages that they need at run time, each once. */
export function closureOf(names: readonly string[]): string[] {
  return [...new Set(names.flatMap((name) => [name, ...closureOf(workspaceDependenciesOf(name))]))];
}

export function tarballOf(name: string, out: string): string {
  return join(out, `${name === product ? product : `quorate-${name}`}-${manifestOf(name).version}.tgz`);
}

/** pnpm fails on a dependency's install script unless it is told what to do with it. */
export function pnpmFlagsOf(names: readonly string[]): string[] {
  const scripted = { client: "protobufjs", telemetry: "protobufjs", wal: "koffi", [product]: "koffi" };
  const needed = Object.entries(scripted).filter(([name]) => closureOf(names).includes(name));
  return [...new Set(needed.map(([, dependency]) => `--allow-build=${dependency}`))];
}

/**
 * Workspace dependencies become peer dependencies. npm and pnpm then both take them from the
 * tarballs that the application installs, and all packages share one copy. pnpm would look an
 * ordinary dependency up in the registry, and a bundled one would break `instanceof`.
 */
function packedManifestOf(name: string): Manifest {
  const manifest = manifestOf(name);
  const dependencies = { ...manifest.dependencies };
  const peerDependencies = { ...manifest.peerDependencies };
  for (const peer of workspaceDependenciesOf(name)) {
    delete dependencies[scope + peer];
    peerDependencies[scope + peer] = manifestOf(peer).version;
  }
  return { ...manifest, dependencies, peerDependencies };
}

/** The API reference of a built package, in Markdown. */
export function referenceOf(name: string): string {
  const manifest = manifestOf(name);
  return renderReference(
    manifest.name,
    join(directoryOf(name), name === product ? (manifest.types ?? "") : "dist/index.d.ts"),
    mainExports[name],
  );
}

let repository: Repository | undefined;

/** Copies what a package ships into `directory`, and adds its documentation. @returns that directory. */
export function stage(name: string, directory: string, source = packedManifestOf(name)): string {
  const { files: listed, scripts: _scripts, devDependencies: _tools, ...manifest } = source;
  // The source maps refer to src.
  const shipped = [...new Set([...listed, "src"])];
  for (const file of shipped) cpSync(join(directoryOf(name), file), join(directory, file), { recursive: true });
  cpSync(join(root, "LICENSE"), join(directory, "LICENSE"));
  repository ??= openRepository(root);
  for (const [path, file] of pagesOf(repository, `packages/${name}`, shipped)) {
    const place = join(directory, path);
    mkdirSync(dirname(place), { recursive: true });
    if ("text" in file) writeFileSync(place, file.text);
    else cpSync(join(root, file.copyOf), place);
  }
  writeFileSync(join(directory, "API.md"), referenceOf(name));
  appendFileSync(join(directory, "README.md"), "\n## API reference\n\n[API.md](API.md) describes every export.\n");
  const files = readdirSync(directory);
  writeFileSync(join(directory, "package.json"), `${JSON.stringify({ ...manifest, files }, undefined, 2)}\n`);
  return directory;
}

/** Packs built packages and their workspace dependencies into `out`. @returns the tarballs. */
export async function packPackages(names: readonly string[], out: string): Promise<string[]> {
  const all = closureOf(names);
  const staging = mkdtempSync(join(tmpdir(), "pack-"));
  try {
    mkdirSync(out, { recursive: true });
    const directories = all.map((name) => (name === product ? root : stage(name, join(staging, name))));
    const flags = ["--ignore-scripts", "--loglevel=error", "--pack-destination", out];
    await promisify(execFile)("npm", ["pack", ...flags, ...directories], { cwd: staging });
  } finally {
    rmSync(staging, { recursive: true, force: true });
  }
  return all.map((name) => tarballOf(name, out));
}
