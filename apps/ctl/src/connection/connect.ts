import { ClientError, createClient, type Credentials } from "@quorate/client";
import { reloading } from "@quorate/common/internal";
import { CommandFailure } from "../command-failure.js";
import { ExitCode } from "../exit-codes.js";
import type { GlobalValues } from "../cli/global-flags.js";
import type { ProcessIo } from "../process-io.js";
import { requestBytesMax, type TransportOptions } from "./transport-options.js";
import { requireUtf8Fields } from "./auth-text.js";
import { findEndpoints } from "./endpoints.js";
import { responseGuard } from "./response-guard.js";
import { Session } from "./session.js";
import { responseBytesMax } from "../cli/shared-container.js";
import { readTlsSettings } from "./tls-settings.js";

const responseBytesMaxDefault = 2 ** 31 - 1;
/** The shortest timeout for requests that have none in etcdctl. Members time out a request themselves after 7 s. */
const fallbackTimeoutMsMin = 10_000;
/** Members treat more frequent keepalive pings as abuse. */
const pingEveryMsMin = 10_000;

/**
 * Makes the client that the global flags describe. Nothing is connected yet.
 * @throws CommandFailure for settings that cannot be used.
 */
export async function openSession(
  globals: GlobalValues,
  isGiven: (flag: string) => boolean,
  io: ProcessIo,
): Promise<Session> {
  const endpoints = await findEndpoints(globals, io);
  const dialMs = globals["dial-timeout"];
  const currentTls = reloading(
    () => readTlsSettings(globals, isGiven, io),
    () => io.clock.nowMs(),
  );
  // There is a guard only in a member's container, where a large response could get the member OOM-killed.
  const guard = responseGuard(io);
  const options: TransportOptions = {
    tls: currentTls(),
    currentTls,
    connectTimeoutMs: dialMs > 0 ? dialMs : 20_000,
    pings: {
      everyMs: Math.max(pingEveryMsMin, globals["keepalive-time"]),
      timeoutMs: Math.max(1, globals["keepalive-timeout"]),
    },
    requestBytesMax: requestBytesMax(globals),
    responseBytesMax: bytesMax(globals["max-recv-bytes"], Math.min(responseBytesMaxDefault, responseBytesMax(io))),
    isLimitedByMemory: guard !== undefined && globals["max-recv-bytes"] <= 0n,
    guard,
  };
  const credentials = await readCredentials(globals, io);
  requireUtf8Fields(credentials ?? {});
  const fallbackTimeoutMs = Math.max(fallbackTimeoutMsMin, globals["command-timeout"]);
  try {
    const client = createClient(
      { endpoints, credentials, attemptsMax: Number.MAX_SAFE_INTEGER, timeoutMs: fallbackTimeoutMs },
      { clock: io.clock, transport: (endpoint) => io.openTransport(endpoint, options) },
    );
    return new Session(client, endpoints, { fallbackTimeoutMs, isTraced: globals.trace, credentials }, io);
  } catch (error) {
    if (!(error instanceof ClientError)) throw error;
    throw new CommandFailure(ExitCode.BadArguments, error.message, { cause: error });
  }
}

function bytesMax(flag: bigint, ifZero: number): number {
  return flag <= 0n ? ifZero : Number(flag);
}

/** A token takes precedence over a user name. An empty name or password means that the client does not log in. */
async function readCredentials(globals: GlobalValues, io: ProcessIo): Promise<Credentials | undefined> {
  const { user, password } = globals;
  const token = globals["auth-jwt-token"];
  if (token !== "") return { token };
  if (user === "") return undefined;
  if (password !== "") return { user, password };
  const colon = user.indexOf(":");
  const login =
    colon < 0
      ? { user, password: await io.prompt("Password: ", { isSecret: true }) }
      : { user: user.slice(0, colon), password: user.slice(colon + 1) };
  return login.user === "" || login.password === "" ? undefined : login;
}
