import { join } from "node:path";
import { productVersion } from "@quorate/common/internal";
import { installedFiles } from "./installation.js";

/**
 * The version, with the commit as semver build metadata where it is known: `1.2.3+0a1b2c3d`.
 * `scripts/release/stamp.ts` writes the commit beside the bundle, so a commit rebuilds nothing.
 */
export function buildVersion(): string {
  const commit = installedFiles()?.get(join(import.meta.dirname, "commit.txt"));
  return commit === undefined ? productVersion : `${productVersion}+${Buffer.from(commit).toString()}`;
}
