import type { Settings } from "./settings.js";

/** Continuous backup. The URLs and the key file are checked when the backup code is loaded. */
export type BackupSettings = Readonly<{
  url: string;
  lagMaxMs: number;
  baseEveryMs: number;
  /** 0 is unlimited. */
  retention: Readonly<{ ageMs: number; count: number }>;
  keyFile: string | undefined;
  s3: Readonly<{ endpoint: string | undefined; region: string | undefined; usesPathStyle: boolean | undefined }>;
}>;

export function backupSettings(settings: Settings): BackupSettings | undefined {
  if (settings["backup-url"] === "") return undefined;
  const addressing = settings["backup-s3-addressing"];
  return {
    url: settings["backup-url"],
    lagMaxMs: settings["backup-max-lag"],
    baseEveryMs: settings["backup-base-interval"],
    retention: { ageMs: settings["backup-retention-age"], count: settings["backup-retention-count"] },
    keyFile: settings["backup-key-file"] || undefined,
    s3: {
      endpoint: settings["backup-s3-endpoint"] || undefined,
      region: settings["backup-s3-region"] || undefined,
      usesPathStyle: addressing === "auto" ? undefined : addressing === "path",
    },
  };
}

export function findBackupProblem(settings: Settings): string | undefined {
  if (settings["backup-url"] === "") {
    const stray = (["backup-key-file", "backup-s3-endpoint"] as const).find((name) => settings[name] !== "");
    return stray === undefined ? undefined : `--${stray} requires --backup-url`;
  }
  if (settings["backup-max-lag"] < 100) return "--backup-max-lag must be at least 100ms";
  if (settings["backup-base-interval"] < 1000) return "--backup-base-interval must be at least 1s";
  if (settings["backup-retention-age"] < 0) return "--backup-retention-age must not be negative";
  if (settings["backup-retention-age"] > 0 && settings["backup-retention-age"] < 1000) {
    return "--backup-retention-age must be at least 1s, or 0 for no limit";
  }
  if (["auto", "path", "virtual"].includes(settings["backup-s3-addressing"])) return undefined;
  return "--backup-s3-addressing must be auto, path or virtual";
}
