export { UnconfirmedUpload } from "@quorate/backup";
export type { StorePurpose } from "@quorate/backup";
