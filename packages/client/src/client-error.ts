import type { Header } from "./kv/header.js";
import { type KnownServerCode, classify, type StatusServerCode } from "./server-errors.js";
import { StatusCode, statusByName } from "./status-code.js";
import type { CallFailure } from "./transport.js";

/** Failures that the client detects itself. */
export type LocalCode =
  | "client/bad-endpoint"
  | "client/bad-option"
  | "client/bad-value"
  | "client/bad-answer"
  | "client/unreachable"
  | "client/deadline"
  | "client/aborted"
  | "client/closed"
  | "client/other-cluster"
  | "client/lease-lost"
  | "client/lock-lost"
  | "client/not-leader"
  | "client/conflict"
  | "client/not-awaited"
  | "client/snapshot-damaged";

/** "client/…" codes are detected by the client. "etcd/…" codes come from a member, a proxy or the transport. */
export type ErrorCode = LocalCode | KnownServerCode | StatusServerCode;

/** The parts of a `ClientError`. */
export type ClientErrorParts = {
  readonly code: ErrorCode;
  readonly message: string;
  readonly status?: number | undefined;
  readonly mayHaveRun?: boolean | undefined;
  readonly method?: string | undefined;
  readonly endpoint?: string | undefined;
  readonly compactRevision?: bigint | undefined;
  readonly revision?: bigint | undefined;
  readonly header?: Header | undefined;
  readonly cause?: unknown;
};

/** The one error of this package. Look it up by `code`, never by message. */
export class ClientError extends Error {
  override readonly name = "ClientError";
  readonly code: ErrorCode;
  /** gRPC status, if a call failed. */
  readonly status: number | undefined;
  /**
   * Whether the request may have been executed despite the error. If false, it certainly had no effect and can be sent
   * again. If true, the outcome is unknown, so read the state before writing again.
   */
  readonly mayHaveRun: boolean;
  /** Path of the method, as "/etcdserverpb.KV/Put". */
  readonly method: string | undefined;
  /** URL of the endpoint that was asked last. */
  readonly endpoint: string | undefined;
  /** With "etcd/compacted" of a watch: the oldest revision that can still be watched from. */
  readonly compactRevision: bigint | undefined;
  /** With "client/bad-value" of a watch: the revision of the event that cannot be decoded. */
  readonly revision: bigint | undefined;
  /** If a member ended a watch: the header of its last response. */
  readonly header: Header | undefined;

  constructor(parts: ClientErrorParts) {
    super(parts.message, parts.cause === undefined ? undefined : { cause: parts.cause });
    this.code = parts.code;
    this.status = parts.status;
    this.mayHaveRun = parts.mayHaveRun ?? false;
    this.method = parts.method;
    this.endpoint = parts.endpoint;
    this.compactRevision = parts.compactRevision;
    this.revision = parts.revision;
    this.header = parts.header;
  }
}

/** The method and the endpoint of a failed call. */
export type CallTarget = { readonly method: string; readonly endpoint: string };

/** The error of a failed call. */
export function errorOfFailure(failure: CallFailure, callTarget: CallTarget): ClientError {
  const { status, message, wasSent } = failure;
  if (!wasSent && status === StatusCode.Unavailable) {
    return new ClientError({
      ...callTarget,
      code: "client/unreachable",
      message: `${callTarget.endpoint}: ${message}`,
      status,
    });
  }
  const { code, mayHaveRun } = classify(status, message);
  return new ClientError({ ...callTarget, code, message, status, mayHaveRun: wasSent && mayHaveRun });
}

const statusText = /^rpc error: code = (\w+) desc = (.*)$/s;

/** Parses the `cancel_reason` of a watch, which is a plain message or a gRPC status as Go prints it. */
export function errorOfReason(reason: string, callTarget: CallTarget & { readonly header?: Header }): ClientError {
  const match = statusText.exec(reason);
  const message = match?.[2] ?? reason;
  const status = statusByName(match?.[1] ?? "") ?? StatusCode.Unknown;
  return new ClientError({ ...callTarget, code: classify(status, message).code, message, status });
}

/** The error for a call that was aborted by its signal. The cause is the signal's reason. */
export function abortedError(
  signal: AbortSignal,
  callTarget: { readonly method?: string | undefined; readonly endpoint?: string | undefined },
  mayHaveRun: boolean,
): ClientError {
  const message = "the call was aborted by its signal";
  return new ClientError({
    method: callTarget.method,
    endpoint: callTarget.endpoint,
    code: "client/aborted",
    message,
    status: StatusCode.Canceled,
    mayHaveRun,
    cause: signal.reason,
  });
}

/** The client was closed. */
export function closedError(): ClientError {
  return new ClientError({ code: "client/closed", message: "the client is closed" });
}

/**
 * Whether the same request may succeed later, or at another member.
 * @param hasOtherEndpoints whether the client has another endpoint, which helps if this one is a learner.
 */
export function isRetryable(error: ClientError, hasOtherEndpoints: boolean): boolean {
  if (error.code === "etcd/learner") return hasOtherEndpoints;
  // This concerns the whole cluster and lasts at least five seconds, so a membership change should fail at once.
  if (error.code === "etcd/unhealthy-cluster") return false;
  return error.status === StatusCode.Unavailable || error.code === "etcd/too-many-requests";
}

/**
 * Whether to try another endpoint because this one does not implement the method. It may be a peer port or an older
 * member. Each endpoint is tried once.
 * @param tried how many endpoints have lacked the method, including this one.
 */
export function mayBeImplementedElsewhere(error: ClientError, tried: number, endpoints: number): boolean {
  return error.code === "etcd/unimplemented" && tried < endpoints;
}

const tokenCodes: ReadonlySet<ErrorCode> = new Set(["etcd/invalid-token", "etcd/auth-revision-old", "etcd/user-empty"]);

/** Whether the request was rejected for its credentials, without effect, so that a new token may help. */
export function isTokenRejection(error: ClientError): boolean {
  return tokenCodes.has(error.code);
}
