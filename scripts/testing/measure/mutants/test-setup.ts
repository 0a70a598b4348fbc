// Vitest runs this before each test file.
import { flushCompileCache } from "node:module";
import { beforeEach, expect } from "vitest";
import { begin } from "./switch.mjs";
import { startStopwatch } from "./watchdog.ts";

// The worker is killed at its end, when Node would write the cache.
flushCompileCache();
begin(`file ${expect.getState().testPath}`);
beforeEach(({ task, onTestFinished }) => {
  begin(`test ${task.id}`);
  const elapsedMs = startStopwatch();
  onTestFinished(() => begin(`done ${Math.ceil(elapsedMs())}`));
});
