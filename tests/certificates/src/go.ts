import { execFileSync, spawn } from "node:child_process";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { type Chain, makeChain, ordinary } from "./chains.js";

/** `server` and `client` hold Go's error for a chain from that end, or are empty if Go accepts it. */
export type GoVerdict = Readonly<{ server: string; client: string; commonName: string; hasHost: boolean }>;

/** The toolchain that etcd 3.7.5 names. Its rules are the reference, and those of other releases of Go differ. */
const etcdToolchain = "go1.26.12";

/** Builds the Go program in `directory` and starts it. It answers one question at a time. */
export async function startGo(directory: string): Promise<{ ask(chain: Chain): Promise<GoVerdict>; stop(): void }> {
  const program = join(directory, "verdicts");
  execFileSync("go", ["build", "-buildvcs=false", "-o", program, "."], {
    cwd: join(import.meta.dirname, "../go"),
    env: { ...process.env, GOTOOLCHAIN: etcdToolchain },
  });
  const child = spawn(program, { stdio: ["pipe", "pipe", "inherit"] });
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  const base64 = (bytes: Buffer): string => bytes.toString("base64");
  const ask = async ({ presented, trusted, key, host, isTls12 }: Chain): Promise<GoVerdict> => {
    const request = {
      presented: presented.map(base64),
      trusted: trusted.map(base64),
      key: base64(key.export({ type: "pkcs8", format: "der" })),
      host,
      tls12: isTls12,
    };
    child.stdin.write(`${JSON.stringify(request)}\n`);
    return JSON.parse((await lines.next()).value ?? "the Go program has ended");
  };
  const { server, client } = await ask(makeChain(ordinary));
  if (server + client !== "") throw new Error(`Go refuses an ordinary chain: ${server} ${client}`);
  return { ask, stop: () => child.stdin.end() };
}
