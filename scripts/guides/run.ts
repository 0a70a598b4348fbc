// Runs one guide in network, mount and PID namespaces of its own. Its processes end with the PID namespace.
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import {
  existsSync,
  globSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { basename, delimiter, dirname, join } from "node:path";

export const repository = join(import.meta.dirname, "../..");

export interface Outcome {
  readonly status: "passed" | "failed" | "skipped";
  readonly detail: string;
}

const namespaces = [
  ...(process.getuid?.() === 0 ? [] : ["--map-root-user"]),
  ...["--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"],
  // This shell stays as process 1, which adopts orphans and ignores signals.
  ...["bash", "-c", 'ip link set lo up && "$@"; exit $?', "init"],
];

/** @returns why guides cannot run on this machine, if they cannot. */
export function findObstacle(): string | undefined {
  const { status, stderr, error } = spawnSync("unshare", [...namespaces, "true"], { encoding: "utf8" });
  return status === 0 ? undefined : (error?.message ?? stderr.trim());
}

const read = (path: string): string => (existsSync(path) ? readFileSync(path, "utf8").trimEnd() : "");

function tail(title: string, path: string, count: number): string[] {
  const text = read(path);
  const lines = text.split("\n").slice(-count);
  return text === "" ? [] : [`${title}:`, ...lines.map((line) => `  | ${line.slice(0, 400)}`)];
}

function describeFailure(script: string, state: string, cause: string): string {
  const directories = [...new Set([join(state, "work"), read(join(state, "directory"))])].filter(existsSync);
  const block = read(join(state, "block"));
  const line = Number(read(join(state, "failed")));
  const logs = directories.flatMap((cwd) => globSync("*.log", { cwd }).map((name) => join(cwd, name)));
  return [
    line > 0
      ? `line ${line} ${cause}: ${script.split("\n")[line - 1]}`
      : `${cause} in or after the block at line ${block}`,
    ...tail(`output since line ${block}`, join(state, `output-${block}`), 30),
    ...logs.flatMap((path) => tail(basename(path), path, 6)),
  ].join("\n  ");
}

export async function runScript(script: string, limitMs: number, stop?: AbortSignal): Promise<Outcome> {
  const state = mkdtempSync(join(tmpdir(), "guide-"));
  const [bin, work, temporary] = [join(state, "bin"), join(state, "work"), join(state, "tmp")];
  const programs = dirname(process.env.QUORATE_BINARY ?? join(repository, "bin/quorate"));
  try {
    for (const directory of [bin, work, temporary]) mkdirSync(directory);
    // Not all of bin/: its `etcd` and `etcdctl` would hide the real ones.
    for (const name of ["quorate", "quoratectl", "quorateutl"]) symlinkSync(join(programs, name), join(bin, name));
    writeFileSync(
      join(state, "guide.sh"),
      `. "$REPOSITORY/scripts/guides/prelude.sh"; ${script}\n: >"$GUIDE_STATE/finished"\n`,
    );
    const inherited = Object.entries(process.env).filter(([name]) => !/^(ETCD|QUORATE|OTEL_|AWS_)|_proxy$/i.test(name));
    const child = spawn("unshare", [...namespaces, "bash", join(state, "guide.sh")], {
      cwd: work,
      env: {
        ...Object.fromEntries(inherited),
        PATH: [bin, dirname(process.execPath), process.env.PATH].join(delimiter),
        REPOSITORY: repository,
        GUIDE_PROGRAMS: programs,
        GUIDE_STATE: state,
        TMPDIR: temporary,
      },
      stdio: ["ignore", "inherit", "inherit"],
      timeout: limitMs,
      killSignal: "SIGKILL",
    });
    stop?.addEventListener("abort", () => child.kill("SIGKILL"));
    const [code] = await once(child, "exit");
    if (stop?.aborted) return { status: "failed", detail: "interrupted" };
    if (existsSync(join(state, "skipped"))) return { status: "skipped", detail: read(join(state, "skipped")) };
    if (code === 0 && existsSync(join(state, "finished"))) return { status: "passed", detail: "" };
    const cause = child.killed ? `timed out after ${limitMs / 1000} s` : `exited with status ${code}`;
    return { status: "failed", detail: describeFailure(script, state, cause) };
  } finally {
    rmSync(state, { recursive: true, force: true, maxRetries: 10 });
  }
}
