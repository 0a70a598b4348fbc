import { type EnvironmentFile, parseEnvironmentFile as parse } from "@quorate/deployment";
import { acceptedNames } from "../../config/former-settings.js";
import { nearestName } from "../../config/nearest-name.js";

/** Reads an environment file, and checks it against all of the member's settings. */
export function parseEnvironmentFile(bytes: Uint8Array): EnvironmentFile {
  return parse(bytes, { names: acceptedNames, nearest: (typed) => nearestName(typed, acceptedNames) });
}
