// The licences of what a bundle has taken in from other packages. Most of them ask to go along with every copy.
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

const packageOf = /^(.*\/node_modules\/(?:@[^/]+\/)?[^/]+)\//;
const legalFile = /^(licen[cs]e|notice|copying)/i;

/** Separates two licences in one text. */
export const licenceSeparator = `\n\n${"-".repeat(80)}\n\n`;

/**
 * @param files the paths of the bundled modules.
 * @returns one text: each package with its version, and what its legal files say.
 */
export function licencesOf(files: readonly string[]): string {
  const paths = new Set(files.flatMap((file) => packageOf.exec(file)?.[1] ?? []));
  const texts = [...paths].map((path) => {
    const { name, version, license } = JSON.parse(readFileSync(join(path, "package.json"), "utf8"));
    const legal = readdirSync(path)
      .filter((file) => legalFile.test(file))
      .map((file) => readFileSync(join(path, file), "utf8").trim());
    return [`${name} ${version}: ${license}`, ...legal].join("\n\n");
  });
  return `${[...new Set(texts)].sort().join(licenceSeparator)}\n`;
}
