import { readFileSync, statSync } from "node:fs";
import type { Logger } from "@quorate/common";
import { loadRevocations } from "../../config/tls-paths.js";
import { keepLastGood } from "./last-good.js";

/**
 * Returns a function that gives the serial numbers that a CRL file revokes. The file is read again when it has changed.
 * While it is unusable, its last good contents apply.
 */
export function revocationReader(path: string, { logger }: { logger: Logger }): () => ReadonlySet<string> {
  const read = keepLastGood<{ version: string; serials: ReadonlySet<string> }>(
    (last) => {
      const { mtimeMs, size, ino } = statSync(path);
      const version = `${mtimeMs} ${size} ${ino}`;
      return last?.version === version ? last : { version, serials: loadRevocations(path, readFileSync) };
    },
    (error) =>
      logger.warn("revocation list cannot be used; the last good one stays in use", { "crl-file": path, error }),
  );
  return () => read().serials;
}
