import { writeFileSync } from "node:fs";
import process from "node:process";
import { withoutSecrets } from "../../config/secrets.js";

/**
 * Makes the process list show the command that was run instead of Node and its script, and without passwords. `pgrep`,
 * `pidof`, `ps -C` and process monitors look for the name `etcd`, or for a command line that begins with it.
 */
export function setProcessTitle(): void {
  const given = process.argv.slice(2);
  const shown = withoutSecrets(given);
  const hasSecrets = shown.some((word, index) => word !== given[index]);
  // The single executable has the right command line already, and its entry point sets the name.
  if (process.getBuiltinModule("node:sea").isSea()) {
    if (hasSecrets) process.title = [process.argv0, ...shown].join(" ");
    return;
  }
  const { QUORATE_PROGRAM: name = "quorate", QUORATE_COMMAND: command = name } = process.env;
  process.title = [command, ...shown].join(" ");
  try {
    // Setting the title has made its first 15 bytes the name.
    writeFileSync("/proc/self/comm", name, { flag: "r+" });
  } catch {
    // There is no /proc.
  }
}
