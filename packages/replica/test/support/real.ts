import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { findFreePort } from "@quorate/tests-harness";
import { onTestFinished } from "vitest";

export function temporaryDirectory(): string {
  const directory = mkdtempSync(`${tmpdir()}/replica-`);
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  return directory;
}

export async function loopbackMembers(...names: string[]): Promise<Record<string, string>> {
  const members: Record<string, string> = {};
  for (const name of names) members[name] = `127.0.0.1:${await findFreePort()}`;
  return members;
}

export function counter() {
  const machine = {
    total: 0,
    apply: (amount: number) => (machine.total += amount),
    snapshot: () => machine.total,
    restore: (total: number) => (machine.total = total),
  };
  return machine;
}
