import { type ResponseOp, TxnRequest, type TxnResponse } from "@quorate/proto";
import { checkType } from "@quorate/common";
import { checkArray, invalidArgument, withCode } from "@quorate/common/internal";
import type { InternalCallOptions } from "../call-options.js";
import type { Caller } from "../caller.js";
import { checked } from "../checks.js";
import { rpcs } from "../rpc.js";
import type { Comparison } from "./comparison.js";
import { decodeAfterWrite } from "./entry.js";
import { type Header, headerOf } from "./header.js";
import { type Operation, mismatchedResponseError } from "./operation.js";

/** The results of a list of operations, each in its place with its own type. */
export type ResultsOf<Ops extends readonly Operation<unknown>[]> = {
  readonly [Index in keyof Ops]: Ops[Index] extends Operation<infer Result> ? Result : never;
};

/** A transaction, which the cluster applies atomically at one revision. */
export type Txn<Success extends readonly Operation<unknown>[], Failure extends readonly Operation<unknown>[]> = {
  /** The conditions, which must all hold. An empty list holds. */
  readonly if?: readonly Comparison[] | undefined;
  /** The operations that run if all conditions hold. */
  readonly success?: Success | undefined;
  /** The operations that run otherwise. */
  readonly failure?: Failure | undefined;
};

/** What a transaction did. */
export type TxnResult<Success extends readonly Operation<unknown>[], Failure extends readonly Operation<unknown>[]> =
  | { readonly succeeded: true; readonly header: Header; readonly results: ResultsOf<Success> }
  | { readonly succeeded: false; readonly header: Header; readonly results: ResultsOf<Failure> };

/** Carries out a transaction. One that only reads is repeated like a read. @throws ClientError */
export async function commitTxn<
  const Success extends readonly Operation<unknown>[] = [],
  const Failure extends readonly Operation<unknown>[] = [],
>(caller: Caller, txn: Txn<Success, Failure>, options: InternalCallOptions = {}): Promise<TxnResult<Success, Failure>> {
  const sent = checkedCopy(txn);
  const isRead = isReadOnly(txn);
  const response = await caller.call(isRead ? rpcs.readTxn : rpcs.txn, requestOf(txn), options);
  return isRead ? resultOf(response, sent) : decodeAfterWrite(() => resultOf(response, sent));
}

/** A transaction as a step of another. Its conditions are judged on the state before the outer one. */
export function nested<
  const Success extends readonly Operation<unknown>[] = [],
  const Failure extends readonly Operation<unknown>[] = [],
>(txn: Txn<Success, Failure>): Operation<TxnResult<Success, Failure>> {
  const sent = checkedCopy(txn);
  return {
    isRead: isReadOnly(txn),
    request: { request: { kind: "requestTxn", value: requestOf(txn) } },
    read: ({ response }) => {
      if (response?.kind !== "responseTxn") throw mismatchedResponseError();
      return resultOf(response.value, sent);
    },
  };
}

type AnyTxn = Txn<readonly Operation<unknown>[], readonly Operation<unknown>[]>;

/** Validates a transaction and copies its lists, because the caller may change them before the response arrives. */
function checkedCopy<Given extends AnyTxn>(txn: Given): Given {
  checkTxn(txn);
  return { ...txn, success: txn.success?.slice(), failure: txn.failure?.slice() };
}

/** A misnamed list would be ignored, and a transaction without its conditions always succeeds. */
function checkTxn(txn: AnyTxn): void {
  checked("client/bad-option", () => {
    checkType(txn, "a transaction", "object");
    for (const [name, list] of Object.entries(txn)) {
      if (name !== "if" && name !== "success" && name !== "failure") {
        if (Array.isArray(list) || "compare" in Object(list) || "request" in Object(list))
          throw withCode(
            "client/bad-option",
            new TypeError(`a transaction has "if", "success" and "failure", but no "${name}"`),
          );
      } else if (list !== undefined) {
        checkArray(list, name);
        const [field, source] = name === "if" ? ["compare", "compare"] : ["request", "op"];
        for (const one of list) {
          if (Object(one)[field] === undefined)
            invalidArgument(`an item of "${name}"`, `from a keyspace's ${source}`, one);
        }
      }
    }
  });
}

function isReadOnly(txn: AnyTxn): boolean {
  return [...(txn.success ?? []), ...(txn.failure ?? [])].every((operation) => operation.isRead);
}

function requestOf(txn: AnyTxn): TxnRequest {
  return TxnRequest.create({
    compare: (txn.if ?? []).map((one) => one.compare),
    success: (txn.success ?? []).map((one) => one.request),
    failure: (txn.failure ?? []).map((one) => one.request),
  });
}

function resultOf<Success extends readonly Operation<unknown>[], Failure extends readonly Operation<unknown>[]>(
  response: TxnResponse,
  txn: Txn<Success, Failure>,
): TxnResult<Success, Failure> {
  const taken: readonly Operation<unknown>[] = (response.succeeded ? txn.success : txn.failure) ?? [];
  if (taken.length !== response.responses.length) throw mismatchedResponseError();
  const results = taken.map((operation, index) => operation.read(response.responses[index] as ResponseOp));
  return { succeeded: response.succeeded, header: headerOf(response), results } as unknown as TxnResult<
    Success,
    Failure
  >;
}
