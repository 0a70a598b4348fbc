import type { Flow } from "../schedule/flows.js";

/** Names a client for an operator: `user@address (user agent)`, as far as those are known. */
export function describeClient({ name, connection: { address, userAgent } }: Flow): string {
  return `${name && `${name}@`}${address || "a Unix socket"}${userAgent && ` (${userAgent})`}`;
}
