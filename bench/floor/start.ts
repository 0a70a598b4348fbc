// Starts the processes of a program that measures Node's floor.
import { readFileSync, writeFileSync } from "node:fs";
import { stripTypeScriptTypes } from "node:module";
import { join } from "node:path";
import { findFreePort, ProgramProcess } from "@quorate/tests-harness";
import type { Place } from "../control-plane/plane.ts";

export function run(
  program: string,
  words: readonly (string | number)[],
  { directory, cleanup }: Place,
): ProgramProcess {
  const started = new ProgramProcess({ program, words: words.map(String), directory });
  cleanup.defer(async () => void (await started.stop("SIGKILL")));
  started.start();
  return started;
}

/** Writes JavaScript, because stripping the types would take each process more memory than its work. */
function writeScript(source: string, path: string): void {
  const script = stripTypeScriptTypes(readFileSync(source, "utf8"));
  writeFileSync(path, script.replace(/"[./]+floor\/parts\.ts"/, '"./parts.mjs"'));
}

/** `members` and `ports` begin with the leader. The client gets the first `count` ports, and then `load`. */
export async function startFloor(source: string, place: Place) {
  writeScript(join(import.meta.dirname, "parts.ts"), join(place.directory, "parts.mjs"));
  writeScript(source, join(place.directory, "floor.mjs"));
  const floor = (...words: (string | number)[]) => run(process.execPath, ["floor.mjs", ...words], place);
  const listening = async (role: string, port: number, ...others: number[]): Promise<ProgramProcess> => {
    const member = floor(role, port, ...others);
    await member.waitForPort(port);
    return member;
  };
  const ports = [await findFreePort(), await findFreePort(), await findFreePort()] as const;
  const followers = await Promise.all(ports.slice(1).map((port) => listening("follower", port)));
  const members = [await listening("leader", ...ports), ...followers];
  return {
    members,
    ports,
    startClient: (count: number, load: number) => floor("client", ...ports.slice(0, count), load),
  };
}
