import type { AutoCompactionOptions, BackupRetention } from "@quorate/core/contract";

/** Values in the syntax of their flags, by the flags' names. A missing one has its default. */
export type SettingTexts = ReadonlyMap<string, string>;

/** The parsed settings that the core and the features follow. */
export type ResolvedSettings = Readonly<{
  quotaBytes: number | undefined;
  autoCompaction: AutoCompactionOptions;
  backupRetention: BackupRetention;
}>;

/** What the server knows of the settings that a cluster can have: their flags, parsers and effects on its process. */
export type SettingsCatalog = Readonly<{
  /** The default of each setting, in the order in which they are listed. */
  defaults: SettingTexts;
  /** The settings that this member was started with. */
  flags: SettingTexts;
  /** @returns the value to store, or why the text is invalid. */
  parse(name: string, text: string): string | Readonly<{ reason: string }>;
  /** Why the `changed` settings cannot be combined with the others in `texts`. */
  findConflict(texts: SettingTexts, changed: readonly string[]): string | undefined;
  /** The flag that this member lacks for the setting to have an effect. */
  missingFlagOf(name: string): string | undefined;
  resolve(texts: SettingTexts): ResolvedSettings;
  /** Makes the process follow the settings. */
  apply(texts: SettingTexts): void;
}>;
