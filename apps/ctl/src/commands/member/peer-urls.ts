import { splitEndpoints, redactUserinfo } from "@quorate/client/internal";
import { CommandFailure } from "../../command-failure.js";
import { ExitCode } from "../../exit-codes.js";

/**
 * Validates a member's peer URLs before a request is sent, as etcd's client does.
 * @param list comma-separated. Spaces, quotes and empty items, which environment files often leave, are tolerated.
 * @returns the URLs, at least one.
 * @throws CommandFailure, exit code 1
 */
export function checkPeerUrls(list: string): string[] {
  const urls = splitEndpoints(list);
  for (const url of urls.length === 0 ? [list] : urls) {
    const problem = problemOf(url);
    if (problem !== undefined) throw new CommandFailure(ExitCode.Error, `${problem}: ${redactUserinfo(url)}`);
  }
  return urls;
}

function problemOf(url: string): string | undefined {
  const [, scheme = "", rest = ""] = /^([a-z][a-z0-9+.-]*):\/\/(.*)$/i.exec(url) ?? [];
  if (scheme === "unix" || scheme === "unixs") return undefined;
  if (scheme !== "http" && scheme !== "https") return "URL scheme must be http, https, unix, or unixs";
  const [, host = "", path = ""] = /^([^/?#]*)([^?#]*)/.exec(rest) ?? [];
  if (!/^(\[[^\]]*\]|[^:]*):[^:]*$/.test(host)) return 'URL address does not have the form "host:port"';
  return path === "" ? undefined : "URL must not contain a path";
}
