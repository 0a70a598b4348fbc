import { spawnSync } from "node:child_process";
import { cpSync, existsSync, readdirSync, realpathSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { isPythonEnvironment, pythonCommand } from "@quorate/tests-harness";

/** The user that PostgreSQL runs as; undefined when it is the one that runs the tests. */
export type User = { readonly uid: number; readonly gid: number } | undefined;

/** Where the programs are, and who runs them. */
export type Installation = {
  /** Directory of PostgreSQL's programs. */
  readonly postgres: string;
  readonly user: User;
  /** Copies Patroni and all that it needs to a new directory. @returns the words that start `patroni` or `patronictl` there */
  readonly copyPatroni: (directory: string) => (program: "patroni" | "patronictl") => readonly [string, ...string[]];
};

const root = fileURLToPath(new URL("../../", import.meta.url));
const installWithinMs = 300_000;

/** Finds PostgreSQL and installs Patroni. @returns what is missing instead, in words */
export function findInstallation(): Installation | string {
  const postgres = findPostgres();
  if (postgres === undefined) return "PostgreSQL";
  const user = findUser();
  const environment = installPatroni();
  if (environment === undefined) return `${pythonCommand} with venv`;
  const copyPatroni = (directory: string) => {
    // The checkout may be where that user cannot read. Python compiles again what has another time.
    cpSync(environment, directory, { recursive: true, verbatimSymlinks: true, preserveTimestamps: true });
    return (program: string) => [join(directory, "bin/python"), join(directory, "bin", program)] as const;
  };
  return { postgres, user, copyPatroni };
}

/** Installs Patroni into a virtual environment. @returns its directory, or undefined if Python cannot create one */
export function installPatroni(): string | undefined {
  // Its own search of the path, as the user of PostgreSQL: root's Python may be in root's home directory.
  const search = ["-c", "import ensurepip, sys, venv; print(sys.executable)"];
  const python = spawnSync(pythonCommand, search, { ...findUser(), cwd: "/", encoding: "utf8" });
  if (python.status !== 0) return undefined;
  const environment = join(root, ".venv");
  install(python.stdout.trim(), environment);
  return environment;
}

function findPostgres(): string | undefined {
  const onPath = spawnSync("sh", ["-c", "command -v initdb"], { encoding: "utf8" });
  if (onPath.status === 0) return dirname(realpathSync(onPath.stdout.trim()));
  // Debian puts the server's programs beside the path, in a directory for each version.
  const versions = "/usr/lib/postgresql";
  if (!existsSync(versions)) return undefined;
  const newestFirst = readdirSync(versions).sort((a, b) => Number(b) - Number(a));
  return newestFirst.map((version) => join(versions, version, "bin")).find((one) => existsSync(join(one, "initdb")));
}

/** PostgreSQL refuses to run as root. */
function findUser(): User {
  if (process.getuid?.() !== 0) return undefined;
  const idOf = (flag: string, name: string) => spawnSync("id", [flag, name], { encoding: "utf8" });
  const name = idOf("-u", "postgres").status === 0 ? "postgres" : "nobody";
  return { uid: Number(idOf("-u", name).stdout), gid: Number(idOf("-g", name).stdout) };
}

function install(python: string, environment: string): void {
  const mustRun = (program: string, words: readonly string[]) => {
    const { status, stderr, error } = spawnSync(program, words, {
      cwd: root,
      encoding: "utf8",
      timeout: installWithinMs,
    });
    if (status !== 0) throw new Error(`${program} ${words.join(" ")}: ${error?.message ?? ""}\n${stderr}`);
  };
  const isComplete = isPythonEnvironment(environment) && existsSync(join(environment, "bin/patroni"));
  if (!isComplete) mustRun(python, ["-m", "venv", "--clear", environment]);
  const quietly = ["--quiet", "--disable-pip-version-check"];
  mustRun(join(environment, "bin/python"), ["-m", "pip", "install", ...quietly, "-r", "patroni/requirements.txt"]);
}
