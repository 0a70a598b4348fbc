// etcd 3.7 omits the lease from keys-only reads that are not sorted by value. Quorate returns it, as etcd 3.4 to 3.6 do.
import { isObject, type Json, type JsonObject } from "../json.js";
import type { ApiCase } from "./api-case.js";

/** A copy of a recording in which keys-only reads expect `lease` for the keys that the case has put with a lease. */
export function withKeysOnlyLeases(recorded: ApiCase, lease: Json): ApiCase {
  const amended = structuredClone(recorded);
  const leasedKeys = new Set<Json | undefined>();
  const visit = (kind: string, request: Json | undefined, response: Json | undefined): void => {
    if (!isObject(request) || !isObject(response)) return;
    if (kind === "put" && request.lease) leasedKeys.add(request.key);
    if (kind === "range" && request.keys_only === true && request.sort_target !== "VALUE") {
      for (const kv of objectsOf(response.kvs)) if (leasedKeys.has(kv.key)) kv.lease = lease;
    }
    if (kind !== "txn") return;
    const responses = objectsOf(response.responses);
    objectsOf(response.succeeded === true ? request.success : request.failure).forEach((operation, index) => {
      for (const inner of ["put", "range", "txn"])
        visit(inner, operation[`request_${inner}`], responses[index]?.[`response_${inner}`]);
    });
  };
  for (const step of amended.steps) {
    if ("response" in step) visit(step.rpc.replace("etcdserverpb.KV/", "").toLowerCase(), step.request, step.response);
  }
  return amended;
}

function objectsOf(list: Json | undefined): JsonObject[] {
  return Array.isArray(list) ? list.filter(isObject) : [];
}
