import type { Flow } from "../schedule/flows.js";

/**
 * Names the client of a flow (one user on one connection) for an operator: `user@address (user agent)`, as far as those
 * are known.
 */
export function describeClient({ name, connection: { address, userAgent } }: Flow): string {
  return `${name && `${name}@`}${address || "a Unix socket"}${userAgent && ` (${userAgent})`}`;
}
