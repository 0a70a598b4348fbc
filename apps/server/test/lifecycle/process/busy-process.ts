import { once } from "node:events";
import { Worker } from "node:worker_threads";

// Node alone runs this, so it takes the built file.
const built = new URL("../../../dist/lifecycle/process/exit-immediately.js", import.meta.url);
const { exitImmediately } = (await import(
  built.href
)) as typeof import("../../../src/lifecycle/process/exit-immediately.js");

// A process whose other thread is in a native call that takes an hour.
const code = `require("node:worker_threads").parentPort.postMessage("begins");
require("node:crypto").pbkdf2Sync("", "", 2 ** 31 - 1, 64, "sha512");`;
await once(new Worker(code, { eval: true }), "message");
process.stdout.write("last line\n");
exitImmediately(Number(process.argv[2]));
