import { ClientError } from "@quorate/client";
import { parseEndpoint, redactUserinfo } from "@quorate/client/internal";
import { messageOf } from "@quorate/common/internal";
import { CommandFailure } from "../command-failure.js";
import { ExitCode } from "../exit-codes.js";
import type { GlobalValues } from "../cli/global-flags.js";
import { logLine } from "../output/log-line.js";
import type { ProcessIo } from "../process-io.js";
import { deadlineText } from "./go-error.js";

/**
 * Returns the endpoints from --discovery-srv if it is given, or else from --endpoints. Invalid addresses are logged and
 * skipped.
 * @throws CommandFailure if no endpoint remains. For invalid addresses it has the timeout message of etcd's client, but
 * it is thrown without waiting.
 */
export async function findEndpoints(globals: GlobalValues, io: ProcessIo): Promise<string[]> {
  const domain = globals["discovery-srv"];
  const configured = domain === "" ? globals.endpoints : await discover(domain, globals, io);
  const urls = configured.filter((url) => url !== "");
  if (urls.length === 0) throw new CommandFailure(ExitCode.BadConnection, "etcdclient: no available endpoints");
  const usable = urls.filter((url) => isUsable(url, io));
  if (usable.length === 0) throw new CommandFailure(ExitCode.Error, deadlineText);
  return usable.map(redactUserinfo);
}

function isUsable(url: string, io: ProcessIo): boolean {
  try {
    parseEndpoint(url, false);
    return true;
  } catch (error) {
    if (!(error instanceof ClientError)) throw error;
    const fields = { target: error.endpoint ?? "", error: error.message };
    io.stderr.write(logLine(io, { level: "warn", logger: "etcd-client", message: "endpoint left out", fields }));
    return false;
  }
}

/** Looks up the endpoints in DNS, using the same SRV record names as etcd. */
async function discover(domain: string, globals: GlobalValues, io: ProcessIo): Promise<string[]> {
  const suffix = globals["discovery-srv-name"];
  const serviceSuffix = suffix === "" ? "" : `-${suffix}`;
  const lookUp = async (service: string, scheme: string) => {
    const name = `_${service}${serviceSuffix}._tcp.${domain}`;
    try {
      const targets = await io.resolveService(name);
      return { urls: targets.map(({ host, port }) => `${scheme}://${host}:${port}`), problem: undefined };
    } catch (error) {
      const reason = messageOf(error);
      return { urls: [], problem: `error querying DNS SRV records for ${name}: ${reason}` };
    }
  };
  const secure = await lookUp("etcd-client-ssl", "https");
  const plain = await lookUp("etcd-client", "http");
  if (secure.problem !== undefined && plain.problem !== undefined) {
    throw new CommandFailure(ExitCode.Error, `${secure.problem}\n${plain.problem}`);
  }
  return [...secure.urls, ...(globals["insecure-discovery"] ? plain.urls : [])];
}
