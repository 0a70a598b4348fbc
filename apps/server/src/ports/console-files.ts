import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { filesBelow, installedFiles } from "./installation.js";

/** The files of the web console. */
export interface ConsoleFiles {
  /** Their names, with `/` between folders; none when the console was not built. */
  names(): Promise<readonly string[]>;
  read(name: string): Promise<Uint8Array>;
}

/** Where the build puts them. The bundle and the compiled modules lie equally deep, so that both find the same place. */
export const consoleDirectory = join(import.meta.dirname, "../../../console/dist/site/");

/** The files as they were at the start of the bundle. Without a bundle they are read from the disk. */
export const realConsoleFiles: ConsoleFiles = {
  names: async () =>
    [...(installedFiles()?.keys() ?? filesBelow(consoleDirectory))]
      .filter((path) => path.startsWith(consoleDirectory))
      .map((path) => path.slice(consoleDirectory.length)),
  read: async (name) => installedFiles()?.get(consoleDirectory + name) ?? readFile(consoleDirectory + name),
};
