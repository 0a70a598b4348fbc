export type { OpenPorts } from "@quorate/server";
