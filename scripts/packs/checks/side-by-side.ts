// Packages that are installed together share one copy of @quorate/common.
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pnpmFlagsOf } from "../pack-packages.ts";
import { type Context, run, tarballsOf } from "./context.ts";

const program = `
  import assert from "node:assert/strict";
  import { createRequire } from "node:module";
  import { ClientError } from "@quorate/client";
  import { CodedError } from "@quorate/common";
  import { MvccError } from "@quorate/mvcc";
  import { WalError } from "@quorate/wal";
  assert(MvccError.prototype instanceof CodedError);
  assert(WalError.prototype instanceof CodedError);
  assert.equal(createRequire(import.meta.url)("@quorate/client").ClientError, ClientError);
`;

/** @param project has wal, mvcc and the client. */
export async function checkSharedClasses(project: string): Promise<void> {
  writeFileSync(join(project, "shared-classes.mjs"), program);
  await run(project, process.execPath, "shared-classes.mjs");
}

/** Uses the commands that packing prints, one after the other, as a project that grows would. */
export async function checkPnpmAdd({ work, check }: Context): Promise<void> {
  const project = join(work, "side-by-side");
  mkdirSync(project);
  writeFileSync(join(project, "package.json"), "{}");
  for (const names of [["wal"], ["mvcc", "client", "quorate"]]) {
    await run(project, "pnpm", "add", "--prefer-offline", ...pnpmFlagsOf(names), ...tarballsOf(names, work));
  }
  await check("packages side by side with pnpm", () => checkSharedClasses(project));
}
