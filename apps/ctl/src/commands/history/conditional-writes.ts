import { rpcs } from "@quorate/client";
import {
  Compare,
  Compare_CompareResult as Result,
  Compare_CompareTarget as Target,
  DeleteRangeRequest,
  type KeyValue,
  PutRequest,
  type RequestOp,
  TxnRequest,
} from "@quorate/proto";
import type { Session } from "../../connection/session.js";

/** A write to one key that takes effect only if the key has not been modified since it was read. */
export type ConditionalWrite = {
  readonly key: Uint8Array;
  /** The expected `modRevision` of the key, or 0n if it must not exist. */
  readonly modRevision: bigint;
  /** The key's current lease, or 0n if it has none. */
  readonly lease: bigint;
  /** The pair to write, or undefined to delete the key. */
  readonly put: KeyValue | undefined;
  /**
   * Set if the write must have a transaction of its own. A Kubernetes watch resumes after the revision of its last
   * event, and would miss other changes of that revision.
   */
  readonly needsOwnRevision: boolean;
};

/**
 * Executes the writes in one transaction, each in a nested transaction with its own comparison.
 * @returns for each write whether it was applied, which is false if the key was modified concurrently, and the revision
 * that the transaction has created, if any.
 * @throws ClientError
 */
export async function executeWrites(
  session: Session,
  writes: readonly ConditionalWrite[],
  timeoutMs: number,
): Promise<{ areDone: boolean[]; revision: bigint | undefined }> {
  const success = writes.map((write): RequestOp => ({ request: { kind: "requestTxn", value: guarded(write) } }));
  const { header, responses } = await session.client.call(rpcs.txn, { success }, { timeoutMs });
  const areDone = responses.map(({ response }) => response?.kind === "responseTxn" && response.value.succeeded);
  return { areDone, revision: areDone.includes(true) ? header?.revision : undefined };
}

/** Builds a transaction that executes the write only if the key still has the expected `modRevision`. */
function guarded({ key, modRevision, put }: ConditionalWrite): TxnRequest {
  const targetUnion = { kind: "modRevision", value: modRevision } as const;
  const compare = Compare.create({ key, result: Result.EQUAL, target: Target.MOD, targetUnion });
  const request: RequestOp["request"] =
    put === undefined
      ? { kind: "requestDeleteRange", value: DeleteRangeRequest.create({ key }) }
      : { kind: "requestPut", value: PutRequest.create({ key, value: put.value, lease: put.lease }) };
  return TxnRequest.create({ compare: [compare], success: [{ request }] });
}
