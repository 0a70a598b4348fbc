import { basename } from "node:path";

/** Embedded files have paths below this directory, which does not exist. Its layout is that of the repository. */
export const embeddedRoot = "/$quorate/";

export const serverBundle = "apps/server/dist/bundle";
export const consoleSite = "apps/console/dist/site";
export const commandLineBundle = "apps/ctl/dist/bundle";

/** The parameters of the function that an embedded file is compiled as. */
export const moduleParameters = ["exports", "require", "module", "__filename", "__dirname"];

/** The name by which the executable was called. */
export function programName(): string {
  return basename(process.argv0) || "quorate";
}
