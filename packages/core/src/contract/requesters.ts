import type { LogFields } from "@quorate/common";
import { joinHostPort } from "@quorate/common/internal";
import { decodeConnection } from "./client-connection.js";

/** The most requests that are remembered. The oldest is forgotten first. */
const requestsMax = 4096;

/**
 * Remembers who sent each recent administrative request to this member, for the line that is logged when it is applied.
 * A record outlives its call, because a change is applied even if its client has gone.
 */
export class Requesters {
  readonly #bySerial = new Map<number, Readonly<{ user: string | undefined; connection: string | undefined }>>();

  record(serial: number, user: string | undefined, connection: string | undefined): void {
    this.#bySerial.set(serial, { user, connection });
    if (this.#bySerial.size > requestsMax) this.#bySerial.delete(this.#bySerial.keys().next().value as number);
  }

  userOf(serial: number): string | undefined {
    return this.#bySerial.get(serial)?.user;
  }

  /**
   * @param serial undefined if another member received the request.
   * @param entryUser the user that the log entry names, whom every member knows.
   */
  fieldsOf(serial: number | undefined, entryUser?: string): LogFields {
    const { user = entryUser, connection } = (serial === undefined ? undefined : this.#bySerial.get(serial)) ?? {};
    return { ...(user ? { "requested-by": user } : {}), ...connectionFields(connection) };
  }
}

/** The log fields that identify a client's connection. */
export function connectionFields(connection: string | undefined): LogFields {
  if (connection === undefined) return {};
  const { id: port, address, certificateName } = decodeConnection(connection);
  return {
    "remote-addr": address === "" ? "unix" : port > 0 ? joinHostPort(address, port) : address,
    ...(certificateName === "" ? {} : { "client-certificate": certificateName }),
  };
}
