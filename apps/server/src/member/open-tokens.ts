import { AuthError, JwtTokens, noTokens, SimpleTokens, type TokenProvider } from "@quorate/auth";
import type { Clock, Logger } from "@quorate/common";
import { equalBytes } from "@quorate/common/internal";
import type { ReadFile } from "../config/config-file.js";
import { type JwtKeyPaths, readKeyFiles, type TokenConfig } from "../config/token-config.js";

/** The minimum interval between checks of the key files. */
const keyCheckIntervalMs = 1000;
/**
 * The bytes of the heap budget that allow one simple token. A token really takes a quarter of that, so all tokens
 * together use at most a quarter of the budget.
 */
const heapBytesPerToken = 1024;
const tokensMax = 1_000_000;

type KeyFiles = ReturnType<typeof readKeyFiles>;

/**
 * Creates the token provider that `--auth-token` selects.
 * @throws AuthError "auth/invalid-key", and what `readFile` throws.
 */
export function openTokens(
  plan: TokenConfig,
  ports: { clock: Clock; logger: Logger; readFile: ReadFile },
  budget: Readonly<{ heapBytes: number }> = { heapBytes: Number.POSITIVE_INFINITY },
): TokenProvider {
  switch (plan.kind) {
    case "none":
      return noTokens;
    case "simple":
      ports.logger.warn("simple token is not cryptographically signed");
      return new SimpleTokens(
        {
          ...plan,
          get tokensMax() {
            return Math.min(Math.floor(budget.heapBytes / heapBytesPerToken), tokensMax);
          },
        },
        ports,
      );
    case "jwt": {
      const files = readKeyFiles(plan.keyFiles, ports.readFile);
      return withKeyReload(new JwtTokens(plan, files, ports), { files, paths: plan.keyFiles }, ports);
    }
  }
}

/**
 * Reloads the keys when their files change. If the files become unusable, it logs that once and keeps the last good
 * keys.
 */
function withKeyReload(
  tokens: JwtTokens,
  initial: { files: KeyFiles; paths: JwtKeyPaths },
  { clock, logger, readFile }: { clock: Clock; logger: Logger; readFile: ReadFile },
): Required<TokenProvider> {
  let { files } = initial;
  let nextCheckMs = clock.monotonicMs() + keyCheckIntervalMs;
  let lastProblem: string | undefined;
  const refresh = (): void => {
    const nowMs = clock.monotonicMs();
    if (nowMs < nextCheckMs) return;
    nextCheckMs = nowMs + keyCheckIntervalMs;
    try {
      const found = readKeyFiles(initial.paths, readFile);
      if (!haveSameContents(found, files)) {
        tokens.replaceKeys(found);
        files = found;
        logger.info("keys for tokens have changed");
      }
      lastProblem = undefined;
    } catch (error) {
      const isKeyProblem = error instanceof AuthError && error.fault.code === "auth/invalid-key";
      const problem = isKeyProblem && "reason" in error.fault ? error.fault.reason : String(error);
      if (problem !== lastProblem) {
        logger.warn("key files for tokens cannot be used; the last good ones stay in use", { error: problem });
      }
      lastProblem = problem;
    }
  };
  return {
    isReplicated: tokens.isReplicated,
    isVerifyOnly: tokens.isVerifyOnly,
    issue: (login) => {
      refresh();
      return tokens.issue(login);
    },
    identify: (token) => {
      refresh();
      return tokens.identify(token);
    },
    logIndexOf: () => undefined,
    revokeUserTokens: () => {},
    revokeAllTokens: () => {},
  };
}

function haveSameContents(files: KeyFiles, others: KeyFiles): boolean {
  const noBytes = new Uint8Array();
  const kinds = ["publicKey", "privateKey"] as const;
  return kinds.every((kind) => equalBytes(files[kind] ?? noBytes, others[kind] ?? noBytes));
}
