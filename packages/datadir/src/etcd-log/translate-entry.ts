import type { LogIndex, MemberId, Term } from "@quorate/common";
import { parseJsonText, withCode } from "@quorate/common/internal";
import { RaftpbConfChange, RaftpbConfChangeType, type RaftpbEntry, RaftpbEntryType } from "@quorate/proto";
import { decodeConfChange, type Entry, type MemberChange } from "@quorate/raft";
import { encodeConfChange } from "@quorate/raft/internal";
import { DatadirError } from "../datadir-error.js";
import { memberFromEtcdJson, memberFromJson, memberToEtcdJson, memberToJson } from "../member-json.js";
import { whyFatalToEtcd } from "./fatal-entry.js";

const emptyBytes = new Uint8Array(0);

const changeTypes = {
  "add-voter": RaftpbConfChangeType.ConfChangeAddNode,
  remove: RaftpbConfChangeType.ConfChangeRemoveNode,
  update: RaftpbConfChangeType.ConfChangeUpdateNode,
  "add-learner": RaftpbConfChangeType.ConfChangeAddLearnerNode,
} as const satisfies Record<MemberChange["kind"], number>;
const changeKinds = Object.keys(changeTypes) as MemberChange["kind"][];

/**
 * The context of a configuration change is JSON. If a client requested the change, this byte and the request ID come
 * first.
 */
const requestIdMarker = 1;
const requestIdPrefixBytes = 9;

/** Keys of a context besides those of the member. `etcd` is etcd's whole ConfChange, in base64. */
type ContextKeys = Readonly<{ isPromote?: unknown; learnersMax?: unknown; etcd?: string }>;

/**
 * An entry of etcd's log as Quorate's log keeps it. Requests are the same bytes, and `entryToEtcd`
 * restores a configuration change exactly.
 * @throws DatadirError "datadir/untranslatable".
 */
export function entryFromEtcd(entry: RaftpbEntry): Entry {
  const { Type = RaftpbEntryType.EntryNormal, Data = emptyBytes } = entry;
  const index = Number(entry.Index ?? 0n) as LogIndex;
  const term = Number(entry.Term ?? 0n) as Term;
  if (Type === RaftpbEntryType.EntryNormal) return { index, term, kind: "normal", data: Data };
  if (Type !== RaftpbEntryType.EntryConfChange) throw untranslatable(index, `its type is ${Type}`);
  return { index, term, kind: "conf-change", data: wrapTranslationErrors(index, () => changeFromEtcd(Data)) };
}

/**
 * Translates an entry for an etcd member. This is the last check against an entry that would crash every etcd member.
 * @throws DatadirError "datadir/untranslatable".
 */
export function entryToEtcd({ index, term, kind, data }: Entry): RaftpbEntry {
  const entryId = { Index: BigInt(index), Term: BigInt(term) };
  if (kind !== "normal") {
    const Data = wrapTranslationErrors(index, () => changeToEtcd(kind, data));
    return { ...entryId, Type: RaftpbEntryType.EntryConfChange, Data };
  }
  const reason = whyFatalToEtcd(data);
  if (reason !== undefined) throw untranslatable(index, reason);
  return { ...entryId, Type: RaftpbEntryType.EntryNormal, Data: data.length === 0 ? undefined : data };
}

function changeFromEtcd(data: Uint8Array): Uint8Array {
  const { id = 0n, type = 0, nodeId = 0n, context = emptyBytes } = RaftpbConfChange.decode(data);
  const kind = changeKinds.find((one) => changeTypes[one] === type);
  if (kind === undefined)
    throw withCode("datadir/bad-entry", new Error(`the type of its configuration change is ${type}`));
  if (nodeId === 0n) throw withCode("datadir/bad-entry", new Error("its configuration change names no member"));
  const member = nodeId as MemberId;
  const keys = kind === "remove" ? {} : keysFromEtcd(member, Buffer.from(context).toString());
  const json = Buffer.from(JSON.stringify({ ...keys, etcd: Buffer.from(data).toString("base64") }));
  const idPrefix = Buffer.alloc(requestIdPrefixBytes, requestIdMarker);
  idPrefix.writeBigUInt64BE(id, 1);
  const prefixedContext = id === 0n ? json : Buffer.concat([idPrefix, json]);
  return encodeConfChange({ version: 1, change: { kind, member }, context: prefixedContext });
}

function keysFromEtcd(member: MemberId, json: string): object {
  const { isPromote, learnersMax } = parseJsonText(json) as ContextKeys;
  // JSON.parse would round the id.
  const id = /"id"\s*:\s*(\d+)/.exec(json)?.[1];
  if (id === undefined || BigInt(id) !== member)
    throw withCode("datadir/bad-entry", new Error("its context names another member"));
  if (isPromote === true) return { isPromote };
  const record = memberFromEtcdJson(member, json);
  const texts = [record.name, ...record.peerURLs, ...record.clientURLs];
  const isWellFormed = Array.isArray(record.peerURLs) && Array.isArray(record.clientURLs);
  if (!isWellFormed || texts.some((text) => typeof text !== "string"))
    throw withCode("datadir/bad-entry", new Error("its member is malformed"));
  return {
    ...(parseJsonText(memberToJson(record)) as object),
    ...(typeof learnersMax === "number" ? { learnersMax } : {}),
  };
}

/** The request ID of a configuration change, or 0 if it has none, and its JSON text. */
export function splitContext(bytes: Uint8Array): { id: bigint; json: string } {
  const context = Buffer.from(bytes);
  const hasRequestId = context.length >= requestIdPrefixBytes && context[0] === requestIdMarker;
  return {
    id: hasRequestId ? context.readBigUInt64BE(1) : 0n,
    json: context.toString("utf8", hasRequestId ? requestIdPrefixBytes : 0),
  };
}

function changeToEtcd(kind: Entry["kind"], data: Uint8Array): Uint8Array {
  const decoded = decodeConfChange(kind, data);
  if (decoded.version !== 1) throw withCode("datadir/bad-entry", new Error("it changes several members at once"));
  const { change } = decoded;
  const { id, json } = splitContext(decoded.context);
  const keys = parseJsonText(json || "{}") as ContextKeys;
  if (keys.etcd !== undefined) return Buffer.from(keys.etcd, "base64");
  return RaftpbConfChange.encode({
    id,
    type: changeTypes[change.kind],
    nodeId: change.member,
    context: change.kind === "remove" ? undefined : Buffer.from(contextToEtcd(change, json, keys)),
  });
}

function contextToEtcd({ kind, member }: MemberChange, json: string, keys: ContextKeys): string {
  if (keys.isPromote === true) return `{"id":${member},"peerURLs":null,"isPromote":true}`;
  const record = { ...memberFromJson(json), id: member, isLearner: kind === "add-learner" };
  if (record.peerURLs.length === 0) throw withCode("datadir/bad-entry", new Error("its member has no peer URL"));
  const text = memberToEtcdJson(record);
  // etcd ignores `learnersMax`. It is included so that Quorate members which get the entry through etcd use the same
  // limit.
  return typeof keys.learnersMax === "number" ? `${text.slice(0, -1)},"learnersMax":${keys.learnersMax}}` : text;
}

function wrapTranslationErrors(index: LogIndex, translate: () => Uint8Array): Uint8Array {
  try {
    return translate();
  } catch (error) {
    throw untranslatable(index, (error as Error).message, error);
  }
}

function untranslatable(index: LogIndex, why: string, cause?: unknown): DatadirError {
  const reason = `log entry ${index} cannot be exchanged with etcd: ${why}`;
  return new DatadirError({ code: "datadir/untranslatable", reason }, { cause });
}
