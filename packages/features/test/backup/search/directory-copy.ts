import { once } from "node:events";
import { mkdirSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { pathToFileURL } from "node:url";
import { Worker } from "node:worker_threads";
import { type ObjectStore, openObjectStore } from "@quorate/backup";
import type { Stored } from "./ledger.js";
import { inDirectory } from "./tools.js";

const churn = `
const fs = require("node:fs");
const { parentPort, workerData: folders } = require("node:worker_threads");
for (let n = 0; n < 1e6; n++) {
  for (const folder of folders) {
    fs.writeFileSync(folder + "/.upload-" + (n + 20), "");
    fs.rmSync(folder + "/.upload-" + n, { force: true });
  }
  if (n === 20) parentPort.postMessage("begun");
}`;

/** Opens a copy of the objects in a real directory, where temporary files come and go beside the segments. */
export function withDirectoryCopy(objects: readonly Stored[], use: (store: ObjectStore) => Promise<unknown>) {
  return inDirectory(async (root) => {
    for (const { name, bytes } of objects) {
      mkdirSync(dirname(join(root, name)), { recursive: true });
      writeFileSync(join(root, name), bytes);
    }
    const folders = new Set(objects.filter(({ kind }) => kind === "log").map(({ name }) => dirname(join(root, name))));
    const uploader = new Worker(churn, { eval: true, workerData: [...folders] });
    await once(uploader, "message");
    await use(openObjectStore(pathToFileURL(root).href)).finally(() => uploader.terminate());
  }, tmpdir());
}
