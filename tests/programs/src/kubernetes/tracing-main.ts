// Runs only the checks of docs/tracing.md, which main.ts includes.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { isInstalled, skip } from "@quorate/tests-harness";
import { checkTracing } from "./tracing.js";

const missing = ["kube-apiserver", "kubectl"].find((program) => !isInstalled(program));
if (missing !== undefined) skip(missing);
else {
  const directory = mkdtempSync(join(tmpdir(), "quorate-kubernetes-"));
  await checkTracing(directory).finally(() => rmSync(directory, { recursive: true, force: true }));
}
