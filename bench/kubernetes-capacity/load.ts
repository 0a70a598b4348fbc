// Drives the Go program that models a Kubernetes cluster. It only needs endpoints, so other benchmarks can use it too.
import { spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { buildGoProgram } from "@quorate/tests-harness";

export type Latencies = Readonly<{ count: number; p50Ms: number; p99Ms: number; maxMs: number }>;
/** `events` are measured from the write to its delivery. `failed` counts requests and ended watches. */
export type Outcome = Readonly<{ writes: Latencies; reads?: Latencies; events?: Latencies; failed: number }>;
export type LoadOptions = Partial<Record<"cacert" | "cert" | "key" | "user", string | undefined>> & {
  /** Values that do not compress, like encrypted ones. */
  random?: boolean | undefined;
};
export type Load = Disposable & {
  /** Creates the keys of new nodes first, so discard the first outcome of each size. */
  run(nodes: number, seconds: number): Promise<Outcome>;
};

export const buildLoad = (directory: string): string => buildGoProgram(directory, "bench/kubernetes-capacity/go/*.go");

/** The three API servers take the `endpoints` in turn. They write below `/registry/`, and compact the history. */
export function startLoad(program: string, endpoints: readonly string[], options: LoadOptions): Load {
  const flags = Object.entries(options).flatMap(([name, value]) => (value === undefined ? [] : `-${name}=${value}`));
  const child = spawn(program, [...flags, ...endpoints], { stdio: ["pipe", "pipe", "inherit"] });
  child.stdin.on("error", () => {}); // `run` reports the exit.
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  return {
    async run(nodes, seconds) {
      child.stdin.write(`${nodes} ${seconds}\n`);
      const { done, value } = await lines.next();
      if (done) throw new Error(`the load on ${endpoints} has ended`);
      return JSON.parse(value);
    },
    [Symbol.dispose]: () => void child.kill("SIGKILL"),
  };
}
