import { readFileSync } from "node:fs";
import type { SecureContextOptions } from "node:tls";
import { type Logger, readTlsFiles, type TlsFiles } from "@quorate/common";
import { equalBytes, systemCaCertificates } from "@quorate/common/internal";
import type { TlsSettings } from "../../config/config.js";
import { loadTlsFiles, type TlsPaths } from "../../config/tls-paths.js";
import { keepLastGood } from "./last-good.js";

type ContextSettings = TlsPaths & Pick<TlsSettings, "minVersion" | "maxVersion" | "ciphers">;

/**
 * Returns a function that reads the TLS files at each call, so that they can be replaced while the member runs. It
 * returns the same object while their contents are unchanged. If they become unusable, it logs that once and keeps the
 * last good ones. It throws only if the files have never been usable.
 * @param options with `trustsSystem`, the system's CAs are used if there is no CA file.
 */
export function tlsContextReader(
  settings: ContextSettings,
  options: { trustsSystem: boolean },
  { logger }: { logger: Logger },
): () => SecureContextOptions {
  const read = keepLastGood<{ files: TlsFiles; context: SecureContextOptions }>(
    (last) => {
      const files = loadTlsFiles(settings, readFileSync);
      if (last !== undefined && haveSameContents(files, last.files)) return last;
      return { files, context: contextOf(files, settings, options) };
    },
    (problem) => {
      logger.warn("certificate files cannot be used; the last good ones stay in use", {
        "cert-file": settings.certFile,
        "key-file": settings.keyFile,
        error: problem,
      });
    },
  );
  return () => read().context;
}

function contextOf(
  files: TlsFiles,
  { minVersion, maxVersion, ciphers }: ContextSettings,
  { trustsSystem }: { trustsSystem: boolean },
): SecureContextOptions {
  const material = readTlsFiles(files);
  return {
    ...material,
    ...(material.ca === undefined && trustsSystem ? { ca: systemCaCertificates() } : {}),
    ...(minVersion === undefined ? {} : { minVersion }),
    ...(maxVersion === undefined ? {} : { maxVersion }),
    ciphers,
  };
}

export function haveSameContents(files: TlsFiles, others: TlsFiles): boolean {
  const kinds = ["certificate", "key", "authorities"] as const;
  const noBytes = new Uint8Array();
  return kinds.every((kind) => equalBytes(files[kind]?.bytes ?? noBytes, others[kind]?.bytes ?? noBytes));
}
