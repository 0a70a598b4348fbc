export type { TokenOutlook } from "@quorate/auth";
