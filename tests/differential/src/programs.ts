import { execFile, execFileSync } from "node:child_process";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { memberBinary } from "@quorate/tests-harness";
import { hangMs } from "./connection.js";

const root = new URL("../../../", import.meta.url);

/** The releases from which a member is upgraded, by commit, because a clone may have no tags. */
export const releases = { "0.1.0": "ee92b513", "0.2.0": "a478c781", "0.7.0": "cdb133d0" } as const;
export type Release = keyof typeof releases;

/** The etcd that PEER_ETCD names, or else one that is built with Go and kept. `etcdutl` must be beside it. */
export async function findEtcd(): Promise<string> {
  const named = process.env.PEER_ETCD;
  if (named) {
    const version = execFileSync(named, ["--version"], { encoding: "utf8" }).split("\n")[0];
    if (version?.startsWith("etcd Version: 3.7.")) return named;
    console.log(`PEER_ETCD is not an etcd 3.7 (${version}); building one instead`);
  }
  // Node runs the scripts uncompiled, so they are not part of this package's build.
  const script: { buildReference(): string } = await import(new URL("scripts/ci/build-etcd.ts", root).href);
  return script.buildReference();
}

/** @throws if the program fails, with its output. */
export async function runTool(program: string, words: readonly string[]): Promise<void> {
  await promisify(execFile)(program, words, { timeout: hangMs }).catch((cause: Error & { stdout?: string }) => {
    throw new Error(`${cause.message}${cause.stdout ?? ""}`, { cause });
  });
}

export const quorateutl = (): string => join(dirname(memberBinary()), "quorateutl");
export const etcdutlBeside = (etcd: string): string => join(dirname(etcd), "etcdutl");
