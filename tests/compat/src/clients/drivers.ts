import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { isInstalled, isPythonEnvironment, pythonCommand } from "@quorate/tests-harness";

/** How to run a client's driver, or why that is not possible on this machine. */
export type Preparation =
  | { readonly kind: "ready"; readonly command: readonly string[] }
  | { readonly kind: "missing"; readonly reason: string };

/** One client: its name, and what has to happen before its driver can run. @throws when its tools are there but fail */
export type ClientDriver = { readonly name: string; prepare(): Preparation };

/** Directory of this package, where the clients' own projects are. */
export const root = fileURLToPath(new URL("../../", import.meta.url));
const driver = (name: string) => [process.execPath, join(root, "dist/clients", name)];

/** Runs a build step. @throws with all that it has printed when it fails */
export function mustRun(
  program: string,
  words: readonly string[],
  directory: string,
  environment: Readonly<Record<string, string>> = {},
): void {
  const { status, stderr, stdout, error } = spawnSync(program, words, {
    cwd: directory,
    env: { ...process.env, ...environment },
    encoding: "utf8",
    timeout: 600_000,
  });
  if (status !== 0) throw new Error(`${program} ${words.join(" ")}: ${error?.message ?? ""}\n${stdout}\n${stderr}`);
}

function prepareGo(): Preparation {
  if (!isInstalled("go")) return { kind: "missing", reason: "go is not installed" };
  const program = join(root, ".go/driver");
  mustRun("go", ["build", "-o", program, "."], join(root, "go"));
  return { kind: "ready", command: [program] };
}

/** Installs the Python clients and says how to run `python/<file>`. */
export function preparePython(file: string): Preparation {
  if (!isInstalled(pythonCommand)) return { kind: "missing", reason: `${pythonCommand} is not installed` };
  const environment = join(root, ".venv");
  const python = join(environment, "bin/python");
  if (!isPythonEnvironment(environment)) mustRun(pythonCommand, ["-m", "venv", "--clear", environment], root);
  mustRun(
    python,
    ["-m", "pip", "install", "--quiet", "--disable-pip-version-check", "-r", "python/requirements.txt"],
    root,
  );
  return { kind: "ready", command: [python, join(root, "python", file)] };
}

/** The clients that run the shared script. */
export const clientDrivers: readonly ClientDriver[] = [
  {
    name: "etcdctl",
    prepare: () =>
      isInstalled("etcdctl")
        ? { kind: "ready", command: driver("etcdctl-driver.js") }
        : { kind: "missing", reason: "etcdctl is not installed" },
  },
  { name: "etcd3", prepare: () => ({ kind: "ready", command: driver("etcd3-driver.js") }) },
  { name: "go", prepare: prepareGo },
  { name: "python", prepare: () => preparePython("driver.py") },
];
