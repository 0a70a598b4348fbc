export type { ResolvedSettings, SettingsCatalog, SettingTexts } from "./catalog.js";
