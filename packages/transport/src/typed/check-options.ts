// An ignored TLS option or limit would leave a connection less protected than its author believes.
import type { SecureContextOptions } from "node:tls";
import { checkType } from "@quorate/common";
import { checkArray, checkOneOf, checkOptionNames, withCode } from "@quorate/common/internal";
import { defaultLimits } from "../limits.js";
import type { ListenerOptions } from "../listener/listener.js";

/** Options of Node's TLS sockets, which a secure context ignores. */
const socketOptions = {
  requestCert: 'a server takes tls.clientCertificate: "verify"',
  rejectUnauthorized: "a server takes tls.clientCertificate, and a client always verifies",
  checkServerIdentity: "a client takes tls.serverName",
  servername: "a client takes tls.serverName",
  clientCertificate: "pass it beside a server's tls.context",
  checkClient: "pass it beside a server's tls.context",
};

export function checkSecureContext(options: SecureContextOptions, name: string): void {
  checkType(options, name, "object");
  for (const [option, advice] of Object.entries(socketOptions)) {
    if (option in options)
      throw withCode("argument/invalid", new TypeError(`${name} must not have ${option}: ${advice}`));
  }
}

export function checkServerOptions(options: ListenerOptions & { interceptors?: readonly unknown[] }): void {
  checkOptionNames(options, ["tls", "limits", "http", "interceptors"]);
  const { tls, limits = {}, http, interceptors = [] } = options;
  if (http !== undefined) checkType(http, "options.http", "function");
  checkArray(interceptors, "options.interceptors");
  for (const interceptor of interceptors) checkType(interceptor, "an interceptor", "function");
  checkOptionNames(limits, Object.keys(defaultLimits));
  if (tls === undefined) return;
  checkOptionNames(tls, ["context", "clientCertificate", "checkClient", "allowsPlain"]);
  const { clientCertificate = "none" } = tls;
  checkOneOf(clientCertificate, "options.tls.clientCertificate", ["none", "ifGiven", "verify"]);
  if (tls.checkClient !== undefined && clientCertificate === "none")
    throw withCode("argument/invalid", new TypeError("options.tls.checkClient needs options.tls.clientCertificate"));
  checkType(tls.context, "options.tls.context", "function");
  checkSecureContext(tls.context(), "the result of options.tls.context");
}
