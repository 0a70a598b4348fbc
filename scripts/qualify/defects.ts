// Defects that the gate must find. They are planted in the bundle of a temporary clone.
import { globSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

/** The code runs before each put is applied. `stage` names the stage of the gate that should fail, or its group. */
export const defects: Readonly<Record<string, Readonly<{ stage: string; code: string }>>> = {
  leak: { stage: "soak", code: "(globalThis.leaked ??= []).push(Buffer.alloc(50_000, 1));" },
  slowdown: {
    stage: "previous/footprint",
    code: "for (const end = performance.now() + 0.5; performance.now() < end; );",
  },
  "lost-write": {
    stage: "soak",
    code: 'if (String(Buffer.from(request.key)).endsWith("07")) request = { ...request, key: Buffer.from("lost") };',
  },
};

const anchor = "function applyPut(state, request, context) {";

/** @throws if the bundle no longer has the function. */
export function filesToPlantIn(root: string): string[] {
  const files = globSync(join(root, "apps/server/dist/bundle/*.js")).filter((file) =>
    readFileSync(file).includes(anchor),
  );
  if (files.length === 0) throw new Error(`the server's bundle has no "${anchor}"`);
  return files;
}

export function plant(root: string, code: string): void {
  for (const file of filesToPlantIn(root))
    writeFileSync(file, readFileSync(file, "utf8").replace(anchor, anchor + code));
}
