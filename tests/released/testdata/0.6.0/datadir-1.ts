import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import type { LogIndex, Term } from "@quorate/common";
import { buildOwnDatabase, type EtcdDatabase, hashKvOf, openDatabaseFile, writeEtcdFile } from "@quorate/datadir";

const directory = mkdtempSync(`${tmpdir()}/datadir-`);

// A store with one key, laid out as etcd does it: `foo` was set to `bar` in revision 2.
const record = Buffer.from("0a03666f6f1002180220012a03626172", "hex");
const source: EtcdDatabase = {
  names: ["key", "meta"],
  entries: (bucket) => (bucket === "key" ? [[Buffer.from("00000000000000025f0000000000000000", "hex"), record]] : []),
};

// Our database is made from it, and is a file of etcd's again.
const own = `${directory}/own.db`;
buildOwnDatabase(source, { from: "memory", to: own }, { applied: { index: 1 as LogIndex, term: 1 as Term } });
const database = openDatabaseFile(own);
console.log(database.kind, hashKvOf(database, undefined));
writeFileSync(`${directory}/etcd.db`, "");
writeEtcdFile(database, `${directory}/etcd.db`);
database.close();

const again = openDatabaseFile(`${directory}/etcd.db`);
console.log(again.kind, hashKvOf(again, undefined));
again.close();
rmSync(directory, { recursive: true });
