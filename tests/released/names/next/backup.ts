export type { StorePurpose } from "@quorate/backup";
