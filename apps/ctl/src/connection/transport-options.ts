import type { KeepAlivePings } from "@quorate/client";

/** How members prove who they are, and how this program does. PEM. */
export type TlsSettings = {
  readonly ca?: Uint8Array;
  readonly cert?: Uint8Array;
  readonly key?: Uint8Array;
  readonly insecureSkipVerify?: boolean;
};

/** Keeps the responses of a command from getting a member in its container killed. */
export type ResponseGuard = Readonly<{
  /** Is told of all that a socket reads. @returns false when no memory is left. */
  received(bytes: number): boolean;
  /** Whether a message that has arrived can also be decoded and printed. */
  fits(path: string, message: Uint8Array): boolean;
}>;

/** Settings of a connection. */
export type TransportOptions = {
  /** Used for endpoints with https, and for those without a scheme or with `unix`. */
  readonly tls: TlsSettings | undefined;
  /** The same, as the files are now. */
  readonly currentTls?: () => TlsSettings | undefined;
  readonly connectTimeoutMs: number;
  readonly pings: KeepAlivePings;
  readonly requestBytesMax: number;
  readonly answerBytesMax: number;
  /** True if the memory of the container has set `answerBytesMax`. */
  readonly isLimitedByMemory?: boolean;
  readonly guard?: ResponseGuard | undefined;
};
