import { rootCommand } from "./commands.js";
import { isGuard, runGuard } from "./process/job/guard.js";
import { runProcess } from "./process/run-process.js";

/** Runs `quoratectl`. */
export function run(): void {
  if (isGuard()) runGuard();
  else runProcess(rootCommand, "quoratectl");
}
