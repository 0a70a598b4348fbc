// Preloaded into the log's thread: its writes fail with the code that the file `failure` beside the log holds.
import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { workerData } from "node:worker_threads";

const { writeSync } = fs;
const path = `${workerData.options.directory}/../failure`;
fs.writeSync = (...words: unknown[]): number => {
  const code = fs.existsSync(path) ? fs.readFileSync(path, "utf8") : "";
  if (code === "exit") process.exit(3);
  if (code !== "") throw Object.assign(new Error(code), { code });
  return Reflect.apply(writeSync, fs, words);
};
syncBuiltinESMExports();
