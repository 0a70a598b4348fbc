import { whyClientCertificateFails } from "@quorate/common/internal";
import type { TlsSettings } from "./transport-options.js";

/** The TLS configuration of one connection. */
export type SocketOptions = { readonly isTls: boolean; readonly tls: TlsSettings | undefined };

const tlsHint = "does the member require TLS (https://, --cacert)?";
const certificateHint = "does the member require a client certificate (--cert, --key)?";

/** The error message, with a likely cause, for a connection that closed before the member sent anything. */
export function earlyCloseMessage(options: SocketOptions): string {
  const summary = "the connection was closed before HTTP/2 began";
  if (!options.isTls) return `${summary}: ${tlsHint}`;
  return options.tls?.cert === undefined
    ? `${summary}: ${certificateHint}`
    : (withCertificateProblem(summary, options) ?? summary);
}

function withCertificateProblem(summary: string, { tls }: SocketOptions): string | undefined {
  const problem = tls?.cert && whyClientCertificateFails(Buffer.from(tls.cert).toString(), Date.now());
  return problem === undefined ? undefined : `${summary}: ${problem}`;
}

/** The message of a connection error, extended with its likely cause. */
export function explainFailure(error: Error, options: SocketOptions): string {
  const code = "code" in error ? String(error.code) : "";
  if (code === "ECONNREFUSED") return `${error.message}: nothing is listening at that address`;
  if (code === "ENOTFOUND") return `${error.message}: the host name cannot be resolved`;
  const { syscall, port } = error as { syscall?: string; port?: number };
  if (code === "EINVAL" && port === undefined) return "connect: the path of the socket is too long";
  // Nothing has reached the member, so TLS cannot be the cause.
  if (code === "EPROXY" || syscall === "getaddrinfo" || (syscall === "connect" && code !== "ECONNRESET"))
    return error.message;
  if (!options.isTls) return code === "ENOENT" ? error.message : `${error.message}: ${tlsHint}`;
  if (code === "ERR_SSL_WRONG_VERSION_NUMBER" || code.includes("PACKET_LENGTH_TOO_LONG")) {
    return "the member does not speak TLS there: use http://";
  }
  if (error.message.includes("signed by unknown authority")) {
    return `${error.message}: pass the CA of the member's certificate with --cacert`;
  }
  const isAboutCertificate = code.includes("ALERT") && code.includes("CERTIFICATE");
  const message = error.message.trimEnd();
  return withCertificateProblem(message, options) ?? (isAboutCertificate ? `${message}: ${certificateHint}` : message);
}
