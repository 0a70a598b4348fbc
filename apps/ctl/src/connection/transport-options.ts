import type { KeepAlivePings } from "@quorate/client";

/** The CA bundle for verifying members, and the client's certificate and key, all in PEM. */
export type TlsSettings = {
  readonly ca?: Uint8Array;
  readonly cert?: Uint8Array;
  readonly key?: Uint8Array;
  readonly insecureSkipVerify?: boolean;
};

/** Limits the memory that responses use, so that a command cannot get a member in the same container OOM-killed. */
export type ResponseGuard = Readonly<{
  /** Must be called for every read from a socket. @returns false when no memory is left. */
  received(bytes: number): boolean;
  /** Whether enough memory is left to decode and print a received message. */
  fits(path: string, message: Uint8Array): boolean;
}>;

/** Settings of a connection. */
export type TransportOptions = {
  /** Used for endpoints with https, and for those without a scheme or with `unix`. */
  readonly tls: TlsSettings | undefined;
  /** Returns the TLS settings from the current contents of the files, which may have been rotated. */
  readonly currentTls?: () => TlsSettings | undefined;
  readonly connectTimeoutMs: number;
  readonly pings: KeepAlivePings;
  readonly requestBytesMax: number;
  readonly responseBytesMax: number;
  /** True if `responseBytesMax` was derived from the container's memory limit. */
  readonly isLimitedByMemory?: boolean;
  readonly guard?: ResponseGuard | undefined;
};

/** The size of the largest request that is sent: --max-request-bytes, or by default 2 MiB. */
export function requestBytesMax({ "max-request-bytes": flag }: Readonly<{ "max-request-bytes": bigint }>): number {
  return flag <= 0n ? 2 * 1024 * 1024 : Number(flag);
}
