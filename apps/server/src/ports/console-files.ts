import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { filesBelow, installedFiles } from "./installation.js";

/** The files of the web console. */
export interface ConsoleFiles {
  /** Their names, with `/` between folders; none when the console was not built. */
  names(): Promise<readonly string[]>;
  read(name: string): Promise<Uint8Array>;
}

/** The build's output directory. The relative path is the same from the bundle and from the compiled modules. */
export const consoleDirectory = join(import.meta.dirname, "../../../console/dist/site/");

/** The console's files as they were when the process started. Without a bundle they are read from the disk. */
export const realConsoleFiles: ConsoleFiles = {
  names: async () =>
    [...(installedFiles()?.keys() ?? filesBelow(consoleDirectory))]
      .filter((path) => path.startsWith(consoleDirectory))
      .map((path) => path.slice(consoleDirectory.length)),
  read: async (name) => installedFiles()?.get(consoleDirectory + name) ?? readFile(consoleDirectory + name),
};
