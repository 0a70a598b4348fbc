import type { HeaderField } from "../hpack/header-field.js";
import { Code, type Status } from "../grpc/status.js";

/** The value of the first header with this name. */
function headerValue(fields: readonly HeaderField[], name: string): string | undefined {
  return fields.find((field) => field.name === name)?.value;
}

/**
 * The gRPC status of a response that has ended.
 * @param trailers the header block that ended the stream. Empty if a DATA frame ended it.
 * @param headers the initial headers. Empty for a trailers-only response.
 */
export function statusOf(trailers: readonly HeaderField[], headers: readonly HeaderField[]): Status {
  const fields = headerValue(trailers, "grpc-status") === undefined ? headers : trailers;
  const status = headerValue(fields, "grpc-status");
  if (status !== undefined) {
    return { code: Number(status), message: percentDecode(headerValue(fields, "grpc-message") ?? "") };
  }
  const missing = { code: Code.Unavailable, message: "error reading from server: the answer ends without a status" };
  return nonGrpcStatus(headers.length === 0 ? trailers : headers) ?? missing;
}

/** Returns an error status if the initial headers show that the response is not gRPC. */
export function nonGrpcStatus(headers: readonly HeaderField[]): Status | undefined {
  if (headerValue(headers, "grpc-status") !== undefined) return undefined;
  const http = headerValue(headers, ":status") ?? "none";
  if (http !== "200") {
    const message = `unexpected HTTP status code received from server: ${http}`;
    return { code: codeOfHttp[http] ?? Code.Unknown, message };
  }
  const type = headerValue(headers, "content-type") ?? "";
  if (type.startsWith("application/grpc")) return undefined;
  return { code: Code.Unknown, message: `unexpected content-type "${type}": is a member listening there?` };
}

/** gRPC's mapping of HTTP statuses, for responses from an intermediary such as a proxy. All others map to UNKNOWN. */
const codeOfHttp: Readonly<Record<string, number>> = {
  400: Code.Internal,
  401: Code.Unauthenticated,
  403: Code.PermissionDenied,
  404: Code.Unimplemented,
  429: Code.Unavailable,
  502: Code.Unavailable,
  503: Code.Unavailable,
  504: Code.Unavailable,
};

/** Decodes percent-encoding. Invalid escapes are left unchanged. */
function percentDecode(text: string): string {
  if (!text.includes("%")) return text;
  const bytes = text.replace(/%([0-9a-f]{2})/gi, (_, digits: string) =>
    String.fromCharCode(Number.parseInt(digits, 16)),
  );
  return Buffer.from(bytes, "latin1").toString();
}
