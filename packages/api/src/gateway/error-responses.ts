import { Code, type Status } from "@quorate/transport";
import type { HeaderPairs } from "@quorate/transport/internal";

/** HTTP statuses by gRPC code. */
const httpStatuses: Readonly<Record<number, number>> = {
  [Code.Canceled]: 499,
  [Code.Unknown]: 500,
  [Code.InvalidArgument]: 400,
  [Code.DeadlineExceeded]: 504,
  [Code.NotFound]: 404,
  [Code.AlreadyExists]: 409,
  [Code.PermissionDenied]: 403,
  [Code.ResourceExhausted]: 429,
  [Code.FailedPrecondition]: 400,
  [Code.Aborted]: 409,
  [Code.OutOfRange]: 400,
  [Code.Unimplemented]: 501,
  [Code.Internal]: 500,
  [Code.Unavailable]: 503,
  [Code.DataLoss]: 500,
  [Code.Unauthenticated]: 401,
};

/** An HTTP response that reports a gRPC error. */
export type ErrorResponse = Readonly<{ status: number; headers: HeaderPairs; body: string }>;

const jsonType = ["content-type", "application/json"] as const;

/** The response to a call that failed before it had sent anything. */
export function errorResponseOf({ code, message }: Status): ErrorResponse {
  const headers: [string, string][] = [[...jsonType]];
  if (code === Code.Unauthenticated) headers.push(["www-authenticate", message.replace(/[^\x20-\x7e]/g, "?")]);
  return { status: httpStatuses[code] ?? 500, headers, body: errorJson({ code, message }) };
}

/** Like `errorResponseOf`, for a server-streaming call: the body has the format of a line of the stream. */
export function streamErrorResponseOf(status: Status): ErrorResponse {
  return { status: httpStatuses[status.code] ?? 500, headers: [jsonType], body: errorLine(status) };
}

/** The last line of a stream that failed half way. */
export function errorLine(status: Status): string {
  return `{"error":${errorJson(status)}}\n`;
}

function errorJson({ code, message }: Status): string {
  return JSON.stringify({ code, message });
}

/** There is no such path below `/v3/`. */
export const unknownPath: ErrorResponse = errorResponseOf({ code: Code.NotFound, message: "Not Found" });
/** The path exists, but accepts only POST. */
export const wrongMethod: ErrorResponse = errorResponseOf({ code: Code.Unimplemented, message: "Method Not Allowed" });
