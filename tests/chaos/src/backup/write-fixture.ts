// Writes the archives that later releases must still restore: write-fixture.js NEW_DIRECTORY
import { randomBytes } from "node:crypto";
import { mkdirSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { writeSampleArchive } from "./sample-archive.js";

const directory = resolve(process.argv[2] ?? "backup-fixture");
const keyFile = join(directory, "key.txt");
mkdirSync(directory);
writeFileSync(keyFile, `${randomBytes(32).toString("hex")}\n`);
const [plain, encrypted] = await Promise.all([
  writeSampleArchive(`file://${directory}/plain`),
  writeSampleArchive(`file://${directory}/encrypted`, [`--backup-key-file=${keyFile}`]),
]);
writeFileSync(join(directory, "states.json"), `${JSON.stringify({ plain, encrypted }, undefined, 2)}\n`);
