import { randomBytes } from "node:crypto";
import {
  type MemberLog,
  memberPaths,
  translateV2Request,
  readMemberLog,
  writeEtcdLog,
} from "@quorate/datadir/internal";
import { InternalRaftRequest, RaftpbConfChange, RaftpbEntryType } from "@quorate/proto";
import { CommandFailure } from "../command-failure.js";
import { ExitCode } from "../exit-codes.js";
import { defineCommand } from "../cli/command.js";
import { type JsonValue, jsonText, messageJson } from "../output/json.js";
import { checkOutputFormat } from "../output/forms.js";
import type { OutputWriter } from "../output/output-writer.js";
import { withFileFailures } from "./file-failure.js";
import { replaceCredentials } from "./log-credentials.js";
import { offlineValues, requireFlags, lockTimeoutMs } from "./offline-flags.js";
import { withDatabaseLock } from "./database-lock.js";

/** The number of lines that are printed in one batch. */
const linesPerBatch = 1000;
/** In the text format, a request is truncated to this many characters. */
const textMax = 200;

export const log = defineCommand({
  name: "log",
  short: "Lists the entries in the log of a stopped member",
  long: `Lists the WAL entries of a stopped Quorate or etcd member, one per line, as text or with -w json. Tokens, passwords and password hashes are shown as ***.

With --as-etcd the entries are written as WAL files in etcd's format, for tools that read those. Tokens and passwords are random text there.`,
  flags: {
    "as-etcd": { kind: "string", help: "directory to create for WAL files in etcd's format" },
    "data-dir": { kind: "string", help: "data directory of the member (required)" },
    from: { kind: "uint", help: "index of the first entry to list (0: the oldest)" },
    to: { kind: "uint", help: "index of the last entry to list (0: the newest)" },
    "wal-dir": { kind: "string", help: "WAL directory of the member, if it uses --wal-dir" },
  },
  async run(context) {
    requireFlags(context, "data-dir");
    const { flags, io } = context;
    const form = checkOutputFormat(offlineValues(context)["write-out"]);
    if (form !== "json" && form !== "simple") {
      throw new CommandFailure(ExitCode.BadFeature, `${form} not supported as output format`);
    }
    const paths = memberPaths(flags["data-dir"], flags["wal-dir"] === "" ? undefined : flags["wal-dir"]);
    const lockOptions = { io, timeoutMs: lockTimeoutMs(context) };
    const found = await withFileFailures(() =>
      withDatabaseLock(paths.database, lockOptions, () => readMemberLog(paths.log)),
    );
    const { decodeLeniently } = await import("@quorate/state-machine/replay");
    const decode: Decode = (data) => decodeLeniently(InternalRaftRequest, data);
    const target = flags["as-etcd"];
    if (target !== "") {
      const entries = found.entries.map((entry) => withRandomSecrets(entry, decode));
      const files = await withFileFailures(() => writeEtcdLog(target, { ...found, entries }));
      return {
        simple: (page: OutputWriter) => page.line(`${found.entries.length} entries in ${files} files in ${target}`),
      };
    }
    const { from, to } = flags;
    const wanted = found.entries.filter(({ Index = 0n }) => Index >= from && (to === 0n || Index <= to));
    const isJson = form === "json";
    for (let at = 0; at < wanted.length; at += linesPerBatch) {
      context.printText((page) => {
        for (const entry of wanted.slice(at, at + linesPerBatch).map((one) => describe(one, decode))) {
          page.line(isJson ? jsonText(jsonOf(entry)) : textOf(entry));
        }
      });
    }
    return undefined;
  },
});

type Entry = MemberLog["entries"][number];
type Decode = (data: Uint8Array) => InternalRaftRequest;
type EntrySummary = Readonly<{ index: bigint; term: bigint; kind: string; content: JsonValue | undefined }>;

function describe({ Index = 0n, Term = 0n, Type, Data = new Uint8Array(0) }: Entry, decode: Decode): EntrySummary {
  const position = { index: Index, term: Term };
  if (Type === RaftpbEntryType.EntryConfChange) {
    const change = RaftpbConfChange.decode(Data);
    const context = Buffer.from(change.context ?? []).toString();
    const kind = ["add", "remove", "update", "add-learner"][change.type ?? 0] ?? "change";
    return { ...position, kind: `member-${kind}`, content: { id: (change.nodeId ?? 0n).toString(16), context } };
  }
  // A leader's first entry is empty.
  if (Data.length === 0) return { ...position, kind: "empty", content: undefined };
  const v2Request = translateV2Request(Data);
  // "nothing" is a request of etcd's v2 API that has no effect on the v3 store.
  if (v2Request === "nothing") return { ...position, kind: "former-api", content: undefined };
  const redacted = replaceCredentials(v2Request ?? decodeRequest(Data, decode), {
    secret: () => "***",
    hash: () => "***",
  });
  const request = messageJson("etcdserverpb.InternalRaftRequest", redacted);
  const [kind = "unknown", content] = Object.entries(request).find(([name]) => name !== "header") ?? [];
  return { ...position, kind, content };
}

/**
 * Replaces tokens and passwords with random text. A constant would be a known credential in an etcd that replays the
 * files.
 */
function withRandomSecrets(entry: Entry, decode: Decode): Entry {
  const { Type = RaftpbEntryType.EntryNormal, Data } = entry;
  if (Type !== RaftpbEntryType.EntryNormal || Data === undefined || translateV2Request(Data) !== undefined)
    return entry;
  let request: InternalRaftRequest;
  try {
    request = decodeRequest(Data, decode);
  } catch {
    return entry; // Requests with credentials are flat, so they can be decoded if etcd can decode them.
  }
  const replaced = replaceCredentials(request, { secret: () => randomBytes(16).toString("hex"), hash: (hash) => hash });
  return replaced === request ? entry : { ...entry, Data: InternalRaftRequest.encode(replaced) };
}

function decodeRequest(data: Uint8Array, decode: Decode): InternalRaftRequest {
  try {
    return decode(data);
  } catch (error) {
    // For a token with a negative revision, Quorate up to 0.3.0 left the header's last varint (tag 0x18) incomplete.
    if (data.at(-2) !== 0x18) throw error;
    return decode(data.with(-1, 0));
  }
}

/** The JSON form of an entry. Its content keeps the field names and values of etcd's messages. */
function jsonOf({ content, ...rest }: EntrySummary): JsonValue {
  return content === undefined ? rest : { ...rest, content };
}

function textOf({ index, term, kind, content }: EntrySummary): string {
  return `${index} term=${term} ${kind}${content === undefined ? "" : ` ${truncate(jsonText(content))}`}`;
}

function truncate(text: string): string {
  return text.length > textMax ? `${text.slice(0, textMax)}…` : text;
}
