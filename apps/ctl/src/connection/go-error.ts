import { type ClientError, rpcs } from "@quorate/client";
import { StatusCode, statusName } from "@quorate/client/internal";
import { CommandFailure } from "../command-failure.js";
import { ExitCode } from "../exit-codes.js";

/** The message of etcd's Go client for any timeout. */
export const deadlineText = "context deadline exceeded";

/** Formats the error of a request as etcd's Go client does. */
export function errorText(error: ClientError): string {
  const { code, message, status } = error;
  if (code === "client/deadline" || status === StatusCode.DeadlineExceeded) return deadlineText;
  if (code.startsWith("client/") || status === undefined) return message;
  // etcd's client prints the errors that it recognizes without the gRPC status. They have this prefix and a specific
  // code.
  return message.startsWith("etcdserver: ") && !genericStatusCodes.has(code) ? message : statusText(error);
}

/** A status as Go prints it. */
export function statusText(error: ClientError): string {
  return `rpc error: code = ${statusName(error.status ?? StatusCode.Unknown)} desc = ${error.message}`;
}

/** Error codes that only repeat the gRPC status, and do not identify a specific etcd error. */
const genericStatusCodes: ReadonlySet<string> = new Set([
  "etcd/canceled",
  "etcd/unknown",
  "etcd/invalid-argument",
  "etcd/deadline-exceeded",
  "etcd/not-found",
  "etcd/already-exists",
  "etcd/resource-exhausted",
  "etcd/failed-precondition",
  "etcd/aborted",
  "etcd/out-of-range",
  "etcd/unimplemented",
  "etcd/internal",
  "etcd/unavailable",
  "etcd/data-loss",
  "etcd/unauthenticated",
]);

/** Whether the failed request was the Authenticate call that obtains a token. */
export function isLoginFailure(error: ClientError): boolean {
  return error.method === rpcs.authenticate.path;
}

/** Converts a request error that the command did not handle into an exit code and a message. */
export function toCommandFailure(error: ClientError): CommandFailure {
  const exitCode = isLoginFailure(error) ? ExitCode.BadConnection : ExitCode.Error;
  return new CommandFailure(exitCode, errorText(error), { cause: error });
}
