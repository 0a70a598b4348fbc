import {
  DeleteRangeRequest,
  DeleteRangeResponse,
  ProtoError,
  PutRequest,
  type RequestOp,
  type ResponseOp,
  TxnRequest,
  TxnResponse,
} from "@quorate/proto";
import { allKeys, type KeySpan, spanOf } from "../keys/key-span.js";

/** Methods that write keys which their requests do not name. */
const writesUnknownKeys = /^\/(?:etcdserverpb\.Lease\/LeaseRevoke$|v3lockpb\.|v3electionpb\.)/;

/** The keys that a request may write. */
export function writtenBy(path: string, request: Uint8Array): readonly KeySpan[] {
  try {
    switch (path) {
      case "/etcdserverpb.KV/Put":
        return [spanOf(PutRequest.decode(request).key, emptyBytes)];
      case "/etcdserverpb.KV/DeleteRange":
        return [spanOfDelete(DeleteRangeRequest.decode(request))];
      case "/etcdserverpb.KV/Txn":
        return spansOfTxn(TxnRequest.decode(request));
      default:
        return writesUnknownKeys.test(path) ? [allKeys] : [];
    }
  } catch (error) {
    if (error instanceof ProtoError) return []; // The member will reject the request.
    throw error;
  }
}

/** Whether a write has created a revision. The response of one that changed nothing has another write's revision. */
export function hasWritten(path: string, response: Uint8Array): boolean {
  try {
    switch (path) {
      case "/etcdserverpb.KV/Put":
        return true;
      case "/etcdserverpb.KV/DeleteRange":
        return DeleteRangeResponse.decode(response).deleted > 0n;
      case "/etcdserverpb.KV/Txn":
        return TxnResponse.decode(response).responses.some(hasChanged);
      default:
        return false;
    }
  } catch (error) {
    if (error instanceof ProtoError) return false;
    throw error;
  }
}

const emptyBytes = new Uint8Array(0);

function spanOfDelete({ key, rangeEnd }: DeleteRangeRequest): KeySpan {
  return spanOf(key, rangeEnd);
}

function spansOfTxn({ success, failure }: TxnRequest): KeySpan[] {
  return [...success, ...failure].flatMap(spansOfOperation);
}

function spansOfOperation({ request }: RequestOp): KeySpan[] {
  switch (request?.kind) {
    case "requestPut":
      return [spanOf(request.value.key, emptyBytes)];
    case "requestDeleteRange":
      return [spanOfDelete(request.value)];
    case "requestTxn":
      return spansOfTxn(request.value);
    default:
      return [];
  }
}

function hasChanged({ response }: ResponseOp): boolean {
  switch (response?.kind) {
    case "responsePut":
      return true;
    case "responseDeleteRange":
      return response.value.deleted > 0n;
    case "responseTxn":
      return response.value.responses.some(hasChanged);
    default:
      return false;
  }
}
