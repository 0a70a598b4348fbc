// The executable's software bill of materials, in CycloneDX 1.6. It has no date or serial number, so that it is reproducible.
import { createRequire } from "node:module";
import { join } from "node:path";
import { licenceSeparator } from "../../bundler/licences.ts";
import { versionOf } from "../version-copies.ts";
import { root } from "./assets.ts";

/** Entries of `process.versions` that are no libraries. */
const notLibraries = new Set(["node", "modules", "napi", "cldr", "tz", "unicode"]);

function library(kind: "npm" | "generic", name: string, version: string, licence?: string) {
  const purl = `pkg:${kind}/${name.replace("@", "%40")}@${encodeURIComponent(version)}`;
  return { type: "library", name, version, purl, ...(licence && { licenses: [{ expression: licence }] }) };
}

/** @param licences the text of LICENSES.txt, in which the bundlers have listed each package that they took in. */
export function sbomOf(licences: string, sha256: string): string {
  const headings = [
    ...licences.split(licenceSeparator).flatMap((text) => [...text.matchAll(/^(\S+) (\d\S*): (.+)/g)]),
    ...licences.matchAll(/^## (\S+) - (\d\S*) \((.+)\)$/gm), // the console's
  ];
  const packages = headings.map(([, name = "", version = "", licence]) => library("npm", name, version, licence));
  const { node } = process.versions;
  const sqlite = sqliteVersion();
  const components = [
    {
      ...library("generic", "node", node, "MIT"),
      type: "platform",
      cpe: `cpe:2.3:a:nodejs:node.js:${node}:*:*:*:*:*:*:*`,
      components: Object.entries(process.versions).flatMap(([name, version]) =>
        version && !notLibraries.has(name) ? [library("generic", name, version)] : [],
      ),
    },
    { ...library("generic", "sqlite", sqlite, "blessing"), cpe: `cpe:2.3:a:sqlite:sqlite:${sqlite}:*:*:*:*:*:*:*` },
    ...new Map(packages.map((one) => [one.purl, one])).values(),
  ];
  const hashes = [{ alg: "SHA-256", content: sha256 }];
  const component = { ...library("generic", "quorate", versionOf(root), "Apache-2.0"), type: "application", hashes };
  const bom = { bomFormat: "CycloneDX", specVersion: "1.6", version: 1, metadata: { component }, components };
  return `${JSON.stringify(bom, undefined, 2)}\n`;
}

/** Of the addon that stores the data. Node contains another copy. */
function sqliteVersion(): string {
  const Database = createRequire(join(root, "package.json"))("better-sqlite3");
  const database = new Database(":memory:");
  const version = database.prepare("SELECT sqlite_version()").pluck().get();
  database.close();
  return version;
}
