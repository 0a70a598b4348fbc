import { hashKvOf } from "@quorate/datadir";
import { CommandFailure } from "../command-failure.js";
import { ExitCode } from "../exit-codes.js";
import { defineCommand } from "../cli/command.js";
import { checkOutputFormat } from "../output/forms.js";
import { withFileFailures } from "./file-failure.js";
import { requireArguments, lockTimeoutMs } from "./offline-flags.js";
import { readDatabase } from "./readable-file.js";
import { withDatabaseLock } from "./database-lock.js";

const rejections = {
  compacted: "mvcc: required revision has been compacted",
  future: "mvcc: required revision is a future revision",
} as const;

export const hashKv = defineCommand({
  name: "hashkv",
  usage: "<filename>",
  short: "Prints the KV history hash of a database or a snapshot",
  long: `Prints the hash of all changes up to a revision, as a member's HashKV does. Equal data has the same hash in Quorate and etcd.

The file may be a snapshot, or the database of a stopped member (member/snap/db). It is not modified.`,
  flags: { rev: { kind: "int", help: "last revision to hash (0: the latest)" } },
  async run(context) {
    requireArguments(context, 1);
    const [path = ""] = context.args;
    checkOutputFormat(context.globals["write-out"]);
    const revision = context.flags.rev === 0n ? undefined : Number(context.flags.rev);
    // On a lock timeout, `etcdPanic: "bare"` imitates the panic message of etcdutl, without log lines.
    const result = await withFileFailures(() =>
      withDatabaseLock(path, { io: context.io, timeoutMs: lockTimeoutMs(context), etcdPanic: "bare" }, () =>
        readDatabase(path, (database) => hashKvOf(database, revision)),
      ),
    );
    if ("refusal" in result) throw new CommandFailure(ExitCode.Error, rejections[result.refusal]);
    const { hash, revision: hashRevision, compactRevision } = result;
    return {
      simple: (page) => page.line(`${hash}, ${hashRevision}, ${compactRevision}`),
      fields: (page) =>
        page.field("Hash", hash).field("Hash revision", hashRevision).field("Compact revision", compactRevision),
      json: () => ({ hash, hashRevision, compactRevision }),
      table: () => ({
        header: ["hash", "hash revision", "compact revision"],
        rows: [[hash, hashRevision, compactRevision].map(String)],
      }),
    };
  },
});
