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

/** What is to become of one key, if nobody else has touched it. */
export type Step = {
  readonly key: Uint8Array;
  /** Its last change so far; 0n: it is not there. */
  readonly modRevision: bigint;
  /** Its lease so far; 0n: it has none. */
  readonly lease: bigint;
  /** undefined: the key is deleted. */
  readonly put: KeyValue | undefined;
  /** A Kubernetes watch resumes after the revision of its last event, and would miss other changes of that revision. */
  readonly needsOwnRevision: boolean;
};

/**
 * Carries out steps in one transaction, each behind a comparison of its own.
 * @returns for each step whether it was done; the others have met a key that was changed.
 * @throws ClientError
 */
export async function carryOut(session: Session, steps: readonly Step[], timeoutMs: number): Promise<boolean[]> {
  const success = steps.map((step): RequestOp => ({ request: { kind: "requestTxn", value: guarded(step) } }));
  const { responses } = await session.client.call(rpcs.txn, { success }, { timeoutMs });
  return responses.map(({ response }) => response?.kind === "responseTxn" && response.value.succeeded);
}

function guarded({ key, modRevision, put }: Step): TxnRequest {
  const targetUnion = { kind: "modRevision", value: modRevision } as const;
  const compare = Compare.create({ key, result: Result.EQUAL, target: Target.MOD, targetUnion });
  const request: RequestOp["request"] =
    put === undefined
      ? { kind: "requestDeleteRange", value: DeleteRangeRequest.create({ key }) }
      : { kind: "requestPut", value: PutRequest.create({ key, value: put.value, lease: put.lease }) };
  return TxnRequest.create({ compare: [compare], success: [{ request }] });
}
