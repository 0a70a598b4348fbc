import { withCode } from "./coded-error.js";

/**
 * Refuses a Node that is older than `engines` allows. A native addon would crash it without a message.
 * @param name the package that the message names.
 */
export function checkNodeVersion(name: string): void {
  const { node } = process.versions;
  const [major = 0, minor = 0] = node.split(".").map(Number);
  if (major > 26 || (major === 26 && minor >= 15)) return;
  throw withCode("node/unsupported", new Error(`${name} needs Node 26.15 or later; this is v${node}`));
}
