import { readTlsSettings } from "../connection/tls-settings.js";
import type { CommandContext } from "../cli/command.js";
import type { FlagTable } from "../cli/flag-table.js";

const metricsTimeoutMs = 1000;

/** The endpoints whose members are repairing their databases. They accept no gRPC, but serve their metrics. */
export function repairingEndpoints(
  context: CommandContext<FlagTable>,
  endpoints: readonly string[],
): Promise<readonly string[]> {
  return withMetric(context, endpoints, /^quorate_repair_in_progress 1$/m);
}

/**
 * The endpoints that report corruption or a probable bug. They accept no gRPC if they have stopped applying entries.
 */
export function corruptEndpoints(
  context: CommandContext<FlagTable>,
  endpoints: readonly string[],
): Promise<readonly string[]> {
  return withMetric(context, endpoints, /^quorate_(corruption|probable_bug)_detected 1$/m);
}

/** The endpoints whose metrics page has a matching line. */
async function withMetric(
  context: CommandContext<FlagTable>,
  endpoints: readonly string[],
  line: RegExp,
): Promise<readonly string[]> {
  const { io } = context;
  const tls = readTlsSettings(context.globals, (flag) => context.isGiven(flag), io);
  const pages = await Promise.all(
    endpoints.map((one) => io.httpGetFromMember(one, tls, "/metrics?quorate", metricsTimeoutMs)),
  );
  return endpoints.filter((_, at) => line.test(pages[at]?.body ?? ""));
}
