// Everything that is removed from an outcome before it is compared. README.md gives the reasons.
import {
  type KeyValue,
  type RangeRequest,
  RangeResponse,
  RangeRequest_SortTarget as Target,
  type TxnRequest,
  type TxnResponse,
} from "@quorate/proto";
import type { Outcome, RequestOf, ResponseOf, Rpc } from "./rpcs.js";

/** Go's sort is stable up to this many elements. */
const stableSortMax = 12;
/** No scenario runs for this long, so a lease cannot have lost more. */
const elapsedSecondsMax = 3600n;
/** A new leader adds an election timeout to each lease. */
const extensionSecondsMax = 10n;

type Rules = {
  [Name in Rpc]?: (responses: ResponseOf<Name>[], request: RequestOf<Name>) => unknown[];
};

const rules: Rules = {
  Range: (responses, request) => responses.map((response) => normalizeRange(response, request)),
  Txn: (responses, request) => responses.map((response) => normalizeTxn(response, request)),
  RangeStream: (responses, request) => {
    const chunks = responses.map(({ rangeResponse }) =>
      withoutLostLeases(rangeResponse ?? RangeResponse.create(), request),
    );
    const hasEarlySummary = chunks.slice(0, -1).some(({ header, more, count }) => header || more || count);
    return chunks.slice(-1).map((last) => ({ ...last, kvs: chunks.flatMap(({ kvs }) => kvs), hasEarlySummary }));
  },
  LeaseTimeToLive: (responses) =>
    responses.map(({ TTL, keys, ...rest }) => {
      const lost = rest.grantedTTL - TTL;
      const isPlausible = TTL > 0n && lost >= -extensionSecondsMax && lost <= elapsedSecondsMax;
      return { ...rest, TTL: isPlausible ? "nearly the granted TTL" : TTL, keys: keys.toSorted(Buffer.compare) };
    }),
  LeaseLeases: (responses) =>
    responses.map((response) => ({ ...response, leases: response.leases.toSorted((a, b) => (a.ID < b.ID ? -1 : 1)) })),
  Authenticate: (responses) => responses.map((response) => ({ ...response, token: response.token !== "" })),
};

export function normalize<Name extends Rpc>(name: Name, request: RequestOf<Name>, outcome: Outcome<Name>): unknown {
  return { error: outcome.error, responses: rules[name]?.(outcome.responses, request) ?? outcome.responses };
}

function normalizeRange(response: RangeResponse, request: Partial<RangeRequest>): unknown {
  return orderTies(withoutLostLeases(response, request), request);
}

/** etcd 3.7 omits the lease from keys-only reads that are not sorted by value. */
function withoutLostLeases(response: RangeResponse, { keysOnly, sortTarget }: Partial<RangeRequest>): RangeResponse {
  if (!keysOnly || sortTarget === Target.VALUE) return response;
  return { ...response, kvs: response.kvs.map((kv) => ({ ...kv, lease: 0n })) };
}

/** Puts keys that tie in a sort into key order. Of a tie that the limit cuts, only the sorted field remains. */
function orderTies(response: RangeResponse, { sortTarget, keysOnly }: Partial<RangeRequest>): unknown {
  if (!sortTarget || response.count <= stableSortMax) return response;
  const sortedField = (kv: KeyValue): bigint | string => {
    if (sortTarget === Target.VERSION) return kv.version;
    if (sortTarget === Target.CREATE) return kv.createRevision;
    if (sortTarget === Target.MOD) return kv.modRevision;
    return keysOnly ? "" : Buffer.from(kv.value).toString("latin1");
  };
  const ties: { field: bigint | string; kvs: KeyValue[] }[] = [];
  for (const kv of response.kvs) {
    const field = sortedField(kv);
    if (ties.at(-1)?.field === field) ties.at(-1)?.kvs.push(kv);
    else ties.push({ field, kvs: [kv] });
  }
  const kvs = ties.flatMap(({ field, kvs: tied }, index): unknown[] =>
    response.more && index === ties.length - 1
      ? tied.map(() => (typeof field === "string" ? Buffer.from(field, "latin1") : field))
      : tied.sort((a, b) => Buffer.compare(a.key, b.key)),
  );
  return { ...response, kvs };
}

function normalizeTxn(txn: TxnResponse, { success, failure }: Partial<TxnRequest>): unknown {
  const responses = txn.responses.map(({ response }, index) => {
    const request = (txn.succeeded ? success : failure)?.[index]?.request;
    if (response?.kind === "responseRange" && request?.kind === "requestRange")
      return { ...response, value: normalizeRange(response.value, request.value) };
    if (response?.kind === "responseTxn" && request?.kind === "requestTxn")
      return { ...response, value: normalizeTxn(response.value, request.value) };
    return response;
  });
  return { ...txn, responses };
}
