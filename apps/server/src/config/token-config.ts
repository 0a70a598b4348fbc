import { AuthError, JwtTokens, type JwtTokensOptions } from "@quorate/auth";
import { type JwtMethod, jwtMethods } from "@quorate/auth/internal";
import { parseGoDuration } from "@quorate/common/internal";
import { fileError, type ReadFile } from "./config-file.js";

/** The parsed `--auth-token`: the kind of authentication tokens and its options. */
export type TokenConfig =
  | { readonly kind: "none" }
  | { readonly kind: "simple"; readonly ttlMs: number }
  | ({ readonly kind: "jwt"; readonly keyFiles: JwtKeyPaths } & JwtTokensOptions);

/** The paths of the key files. An empty string means no file. */
export type JwtKeyPaths = Readonly<{ publicKey: string; privateKey: string }>;

/** An error in `--auth-token`, with etcd's message where it has one. */
export type TokenProblem =
  | { readonly kind: "unknown-type"; readonly type: string }
  | { readonly kind: "invalid-option"; readonly option: string }
  | { readonly kind: "jwt"; readonly reason: string };

/** The known options of `jwt`. */
const jwtOptions: ReadonlySet<string> = new Set(["sign-method", "pub-key", "priv-key", "ttl"]);

/** Reads `--auth-token`: `simple`, nothing, or `jwt,sign-method=RS256,pub-key=FILE,priv-key=FILE,ttl=5m`. */
export function parseTokenConfig(text: string, simpleTtlSeconds: number): TokenConfig | { problem: TokenProblem } {
  const [type = "", ...pairs] = text.split(",");
  const options = new Map<string, string>();
  for (const pair of pairs) {
    const [name = "", value, ...more] = pair.split("=");
    if (value === undefined || more.length > 0 || options.has(name)) {
      return { problem: { kind: "invalid-option", option: pair } };
    }
    options.set(name, value);
  }
  if (type === "") return { kind: "none" };
  // etcd takes zero for its default, too.
  if (type === "simple") return { kind: "simple", ttlMs: (simpleTtlSeconds || 300) * 1000 };
  return type === "jwt" ? parseJwtConfig(options) : { problem: { kind: "unknown-type", type } };
}

/** The unknown options of `jwt` in a value of `--auth-token`. */
export function unknownJwtOptions(text: string): readonly string[] {
  const [type, ...pairs] = text.split(",");
  const names = pairs.map((pair) => pair.split("=")[0] ?? "");
  return type === "jwt" ? names.filter((name) => !jwtOptions.has(name)) : [];
}

function parseJwtConfig(options: ReadonlyMap<string, string>): TokenConfig | { problem: TokenProblem } {
  const keyFiles = { publicKey: options.get("pub-key") ?? "", privateKey: options.get("priv-key") ?? "" };
  const ttl = parseGoDuration(options.get("ttl") || "5m");
  if (ttl.kind === "invalid") return { problem: { kind: "jwt", reason: ttl.reason } };
  const method = options.get("sign-method") ?? "";
  if (!isMethod(method)) return { problem: { kind: "jwt", reason: "auth: invalid auth signature method" } };
  return { kind: "jwt", keyFiles, method, ttlMs: ttl.value };
}

function isMethod(text: string): text is JwtMethod {
  return (jwtMethods as readonly string[]).includes(text);
}

/** The contents of the key files. @throws what `readFile` throws. */
export function readKeyFiles({ publicKey, privateKey }: JwtKeyPaths, readFile: ReadFile) {
  return {
    publicKey: publicKey === "" ? undefined : readFile(publicKey),
    privateKey: privateKey === "" ? undefined : readFile(privateKey),
  };
}

/** Why the configured JWT keys cannot be used, or undefined. */
export function findKeyProblem(tokenConfig: TokenConfig, readFile: ReadFile): string | undefined {
  if (tokenConfig.kind !== "jwt") return undefined;
  for (const path of [tokenConfig.keyFiles.publicKey, tokenConfig.keyFiles.privateKey]) {
    try {
      if (path !== "") readFile(path);
    } catch (error) {
      return fileError(path, error);
    }
  }
  try {
    new JwtTokens(tokenConfig, readKeyFiles(tokenConfig.keyFiles, readFile), { clock: { wallMs: () => 0 } });
  } catch (error) {
    if (error instanceof AuthError && error.fault.code === "auth/invalid-key") return error.fault.reason;
    throw error;
  }
  return undefined;
}
