import { copyFileSync, mkdirSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";
import { isInstalled } from "@quorate/tests-harness";
import { type ClientDriver, mustRun, type Preparation, preparePython, root } from "../drivers.js";

/** The first of `tools` that is not installed, as a reason to leave a client out. */
export function missing(tools: readonly string[]): Preparation | undefined {
  const tool = tools.find((one) => !isInstalled(one));
  return tool === undefined ? undefined : { kind: "missing", reason: `${tool} is not installed` };
}

export function prepareGo(name = "cluster"): Preparation {
  const program = join(root, ".go", name);
  const rejection = missing(["go"]);
  if (rejection !== undefined) return rejection;
  mustRun("go", ["build", "-o", program, `./${name}`], join(root, "go"));
  return { kind: "ready", command: [program] };
}

/** The crates are compiled once for all checkouts of a user: cargo itself knows when one has to be built again. */
export function prepareRust(name = "quorate-tests-compat"): Preparation {
  const rejection = missing(["cargo", "protoc"]);
  if (rejection !== undefined) return rejection;
  const target = join(process.env.XDG_CACHE_HOME ?? join(homedir(), ".cache"), "quorate/cargo");
  mustRun("cargo", ["build", "--locked", "--quiet"], join(root, "rust"), { CARGO_TARGET_DIR: target });
  const program = join(root, ".rust", name);
  mkdirSync(join(root, ".rust"), { recursive: true });
  copyFileSync(join(target, "debug", name), program);
  return { kind: "ready", command: [program] };
}

export function prepareJava(mainClass = "Cluster"): Preparation {
  const rejection = missing(["java", "javac", "mvn"]);
  if (rejection !== undefined) return rejection;
  const directory = join(root, "java");
  const libraries = ["dependency:copy-dependencies", "-DoutputDirectory=target/lib"];
  mustRun("mvn", ["--quiet", "--batch-mode", "compile", ...libraries], directory);
  const classes = `${join(directory, "target/classes")}:${join(directory, "target/lib/*")}`;
  return { kind: "ready", command: ["java", "-XX:TieredStopAtLevel=1", "-cp", classes, mainClass] };
}

/** The clients that run against a secure cluster. Their names are those of their users there. */
export const clusterClients: readonly ClientDriver[] = [
  { name: "go", prepare: prepareGo },
  {
    name: "etcd3",
    prepare: () => ({
      kind: "ready",
      command: [process.execPath, join(root, "dist/clients/cluster/etcd3-program.js")],
    }),
  },
  { name: "python", prepare: () => preparePython("cluster.py") },
  { name: "jetcd", prepare: prepareJava },
  { name: "rust", prepare: prepareRust },
];
