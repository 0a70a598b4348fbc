import { execFile } from "node:child_process";
import { dirname, join } from "node:path";
import { memberBinary } from "@quorate/tests-harness";

export type Ended = Readonly<{ code: number; stdout: string; stderr: string }>;

export const programPath = (name: string): string => join(dirname(memberBinary()), name);

export function run(program: string, words: readonly string[], environment: object = {}): Promise<Ended> {
  const env = { ...process.env, AWS_EC2_METADATA_DISABLED: "true", ...environment };
  return new Promise((resolve) => {
    execFile(program, words, { env, timeout: 120_000 }, (error, stdout, stderr) => {
      resolve({ code: error === null ? 0 : Number(error.code) || -1, stdout, stderr });
    });
  });
}

/** Runs `quorateutl`. @returns its JSON output. @throws if it fails. */
export async function quorateutl<T>(words: readonly string[], environment: object = {}): Promise<T> {
  const { code, stdout, stderr } = await run(programPath("quorateutl"), [...words, "--write-out=json"], environment);
  if (code !== 0) throw new Error(`quorateutl ${words.join(" ")} ended with ${code}: ${stderr}`);
  return JSON.parse(stdout) as T;
}

type Point = Readonly<{ revision: number; time: string; index: number }>;
export type Restored = Point & Readonly<{ timeline: string; point: string }>;
export type Listing = Readonly<{
  timelines: readonly { id: string; ranges: readonly { from: Point; to: Point; bases: readonly Point[] }[] }[];
}>;

/** HashKV as a member gave it while `revision` was its latest. */
export type KnownHash = Readonly<{ hash: number; hashRevision: number; compactRevision: number }>;

export const hashOfDirectory = (dataDir: string): Promise<KnownHash> =>
  quorateutl(["hashkv", join(dataDir, "member/snap/db")]);
