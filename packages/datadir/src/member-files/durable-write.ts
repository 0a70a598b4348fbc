import { open, rename, rm, writeFile } from "node:fs/promises";
import { dirname } from "node:path";
import type { Disk } from "@quorate/common";
import { inheritOwnerInBackground } from "@quorate/common/internal";

/** One operation of a durable write. */
export type WriteStep = Readonly<
  | { kind: "remove" | "syncDirectory"; path: string }
  | { kind: "create"; path: string; text: string }
  | { kind: "rename"; path: string; to: string }
>;

/** The steps that replace a file atomically and durably, or remove it if `text` is undefined. */
export function stepsToWrite(path: string, text: string | undefined, temporary = `${path}.tmp`): readonly WriteStep[] {
  const syncDirectory = { kind: "syncDirectory", path: dirname(path) } as const;
  if (text === undefined) return [{ kind: "remove", path }, syncDirectory];
  return [
    { kind: "remove", path: temporary },
    { kind: "create", path: temporary, text },
    { kind: "rename", path: temporary, to: path },
    syncDirectory,
  ];
}

/** Runs a step in this thread. A real disk calls `done` before this returns. @throws the system's error. */
function runStep(disk: Disk, step: WriteStep, done: (failure: Error | undefined) => void): void {
  if (step.kind === "rename") disk.rename(step.path, step.to);
  else if (step.kind === "syncDirectory") disk.syncDirectory(step.path);
  else if (step.kind === "remove" && disk.exists(step.path)) disk.remove(step.path);
  if (step.kind !== "create") return done(undefined);
  const file = disk.open(step.path, "create");
  try {
    if (step.text !== "") file.write(0, [Buffer.from(step.text)]);
  } catch (error) {
    file.close();
    throw error;
  }
  file.sync((failure) => {
    file.close();
    done(failure);
  });
}

export function runOnDisk(disk: Disk, step: WriteStep): Promise<void> {
  return new Promise((resolve, reject) => runStep(disk, step, (failure) => (failure ? reject(failure) : resolve())));
}

/** Blocks until the steps are done. It does not wait for the syncs of a simulated disk. @throws the system's error. */
export function runNow(disk: Disk, steps: readonly WriteStep[]): void {
  const failures: Error[] = [];
  for (const step of steps) {
    runStep(disk, step, (failure) => failure && failures.push(failure));
    if (failures.length > 0) throw failures[0];
  }
}

/** Runs a step on the machine's disk, in Node's thread pool. */
export async function runInBackground(step: WriteStep): Promise<void> {
  switch (step.kind) {
    case "remove":
      return rm(step.path, { force: true });
    case "create":
      await writeFile(step.path, step.text, { flag: "wx", mode: 0o600, flush: true });
      return inheritOwnerInBackground(step.path);
    case "rename":
      return rename(step.path, step.to);
    case "syncDirectory": {
      const directory = await open(step.path, "r");
      return directory.sync().finally(() => directory.close());
    }
  }
}

/** @returns undefined when there is no such file. @throws the system's error. */
export function readText(disk: Disk, path: string): string | undefined {
  let file: ReturnType<Disk["open"]>;
  try {
    file = disk.open(path, "read");
  } catch (error) {
    const { code } = error as { code?: unknown };
    if (code === "ENOENT" || code === "ENOTDIR") return undefined;
    throw error;
  }
  try {
    return Buffer.from(file.read(0, file.size())).toString();
  } finally {
    file.close();
  }
}
