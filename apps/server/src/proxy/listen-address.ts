import { StartupError } from "./startup-error.js";

/** Reads `host:port`. An empty host stands for all addresses. @throws StartupError */
export function readAddress(text: string): { host: string; port: number } {
  const [, bracketed, plain = "", digits = ""] = /^(?:\[([^\]]*)\]|([^:]*)):(\d+)$/.exec(text) ?? [];
  const port = Number(digits);
  if (digits === "" || port > 65_535) {
    throw new StartupError(
      `cannot listen on ${JSON.stringify(text)}: expected a host and a port, as in 127.0.0.1:23790`,
    );
  }
  return { host: bracketed ?? (plain === "" ? "::" : plain), port };
}
