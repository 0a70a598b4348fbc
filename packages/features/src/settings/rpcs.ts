import type { Rpcs } from "@quorate/core/contract";
import { SettingsChangeRequest, SettingsListRequest } from "@quorate/proto";

const service = "/quoratepb.Settings/";

export const settingsRpcs = {
  list: { path: `${service}List`, request: SettingsListRequest, permission: "admin" },
  change: { path: `${service}Change`, request: SettingsChangeRequest, permission: "admin" },
} as const satisfies Rpcs;
