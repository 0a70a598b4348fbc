import { rootCommand } from "./commands.js";
import { runProcess } from "./process/run-process.js";

/** Runs `quoratectl`. */
export function run(): void {
  runProcess(rootCommand, "quoratectl");
}
