import process from "node:process";

/**
 * Loads `node:http` on first use. An `import` would evaluate all its exports at startup, which loads Node's fetch and
 * costs 20 ms even in a member that never serves HTTP/1.
 */
export function nodeHttp(): typeof import("node:http") {
  return process.getBuiltinModule("node:http");
}
