// Builds the single executable once, and tests it. With --built or QUORATE_DIST it takes dist/quorate as it is.
import { execFileSync } from "node:child_process";
import { join } from "node:path";

const { QUORATE_DIST: built } = process.env;
if (!process.argv.includes("--built") && !built) {
  execFileSync("npm", ["run", "--silent", "build:binary"], {
    cwd: join(import.meta.dirname, "../.."),
    stdio: "inherit",
  });
}
await Promise.all([
  import("./binary/programs.ts"),
  import("./binary/confined.ts"),
  import("./binary/deployment.ts"),
  import("./binary/backup.ts"),
  import("./binary/locked-command.ts"),
]);
