import type { ChannelOptions } from "@grpc/grpc-js";
import { clientContext, type ClientTls, readTlsFiles } from "@quorate/common";
import {
  authorityOf,
  messageOf,
  readRereadable,
  serverNameOf,
  type TlsFile,
  systemCaCertificates,
} from "@quorate/common/internal";
import { ClientError } from "../client-error.js";
import { type Endpoint, socketAddressOf } from "../endpoint.js";

/** Certificates in PEM form: the text itself, its bytes, or a file to read it from. */
export type Pem = string | Uint8Array | { readonly file: string };

/** The TLS settings of the client. */
export type TlsOptions = {
  /**
   * Who may sign the members' certificates: roots, intermediate authorities, or the certificates themselves. Default: the
   * authorities that this machine trusts, `SSL_CERT_FILE` and `SSL_CERT_DIR` included.
   */
  readonly ca?: Pem;
  /** This client's certificate, with `key`. */
  readonly cert?: Pem;
  readonly key?: Pem;
  /** The name that the members' certificates must have, instead of the host of the endpoint. */
  readonly serverName?: string;
  /** Accepts any server certificate. The connection is then protected only against passive eavesdropping. */
  readonly insecureSkipVerify?: boolean;
};

/** HTTP/2 keepalive pings, which are sent while calls or streams are open. */
export type KeepAlivePings = {
  readonly everyMs: number;
  readonly timeoutMs: number;
  /** Also pings an idle connection. Members treat that as abuse unless they are configured to allow it. */
  readonly withoutCalls?: boolean;
};

/** TLS of one connection. `cert` is the client's own certificate. */
export type ChannelTls = ClientTls & Readonly<{ cert: string | undefined }>;

/** @throws ClientError "client/bad-option" for certificates that cannot be read or used. */
export function channelTls(endpoint: Endpoint, tls: TlsOptions | undefined): ChannelTls | undefined {
  if (!endpoint.isTls) return undefined;
  if ((tls?.cert === undefined) !== (tls?.key === undefined)) {
    throw new ClientError({
      code: "client/bad-option",
      message: "a client certificate needs its key, and a key its certificate",
    });
  }
  try {
    const material = readTlsFiles({
      certificate: readPem(tls?.cert, "the client certificate"),
      key: readPem(tls?.key, "the key of the client certificate"),
      authorities: readPem(tls?.ca, "the authorities"),
    });
    const isVerified = tls?.insecureSkipVerify !== true;
    // One text of all certificates is read three times as fast as a list of them.
    const ca = material.ca ?? (isVerified ? systemCaCertificates().join("\n") : undefined);
    return {
      ...clientContext({ ...material, ...(ca === undefined ? {} : { ca }) }),
      verifiesServer: isVerified,
      serverName: tls?.serverName ?? serverNameOf(socketAddressOf(endpoint)),
      cert: material.cert,
    };
  } catch (error) {
    const why = messageOf(error);
    throw new ClientError({ code: "client/bad-option", message: `cannot use the certificates: ${why}`, cause: error });
  }
}

/** @param name what messages call it, unless it is a file with a name of its own. */
function readPem(pem: Pem | undefined, name: string): TlsFile | undefined {
  if (pem === undefined) return undefined;
  if (typeof pem === "string") return { name, bytes: Buffer.from(pem) };
  if (pem instanceof Uint8Array) return { name, bytes: pem };
  return { name: pem.file, bytes: readRereadable(pem.file) };
}

/** The longest ping interval. grpc-js passes it to Node's timers, which treat a longer one as one millisecond. */
const pingMsMax = 2_147_483_647;

/** Settings of one connection. */
export function channelOptions(
  endpoint: Endpoint,
  tls: TlsOptions | undefined,
  pings: KeepAlivePings | undefined,
): ChannelOptions {
  return {
    // The client retries by itself, as it knows which requests are safe. With grpc-js's retries off, `getPeer` also
    // reveals whether a request was sent.
    "grpc.enable_retries": 0,
    // A connection belongs to one client, so that closing it closes what it opened.
    "grpc.use_local_subchannel_pool": 1,
    // The member's limits count, not ours.
    "grpc.max_send_message_length": -1,
    "grpc.max_receive_message_length": -1,
    "grpc.initial_reconnect_backoff_ms": 50,
    "grpc.max_reconnect_backoff_ms": 2_000,
    // Proxies are chosen by Go's rules, not by those of grpc-js.
    "grpc.enable_http_proxy": 0,
    "grpc.default_authority": (endpoint.isTls ? tls?.serverName : undefined) ?? authorityOf(socketAddressOf(endpoint)),
    ...(pings === undefined
      ? {}
      : {
          "grpc.keepalive_time_ms": Math.min(pings.everyMs, pingMsMax),
          "grpc.keepalive_timeout_ms": Math.min(pings.timeoutMs, pingMsMax),
          "grpc.keepalive_permit_without_calls": pings.withoutCalls === true ? 1 : 0,
        }),
  };
}
