import { mkdir, readFile, rename, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { withCode } from "@quorate/common/internal";

/** Members dial each other at the URLs in their data, so a cluster that is started again needs the same peer ports. */
const fileName = "peer-urls.json";

/** @returns the peer URLs of each member by index, or undefined for a new cluster. */
export async function readPeerUrls(directory: string): Promise<string[][] | undefined> {
  const path = join(directory, fileName);
  try {
    return JSON.parse(await readFile(path, "utf8")) as string[][];
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code === "ENOENT") return undefined;
    throw withCode("member/start-failed", new Error(`cannot read ${path}: ${(cause as Error).message}`, { cause }));
  }
}

export async function writePeerUrls(directory: string, urls: readonly (readonly string[])[]): Promise<void> {
  const path = join(directory, fileName);
  await mkdir(directory, { recursive: true, mode: 0o700 });
  await writeFile(`${path}.new`, `${JSON.stringify(urls)}\n`, { flush: true });
  await rename(`${path}.new`, path);
}
