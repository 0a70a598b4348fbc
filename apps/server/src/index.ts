export type { Config } from "./config/config.js";
export { type ConfigExit, type ConfigInput, type ConfigRun, readConfig } from "./config/read-config.js";
export { type CoreObserver, noopObserver } from "@quorate/core/contract";
export { EntryField } from "@quorate/state-machine";
export type { MemberRecord } from "@quorate/datadir";
export type { Member } from "./member/member.js";
export type { InitialMember, MemberPorts } from "./member/member-options.js";
export { type MemberOptions, type OpenPorts, openMember } from "./lifecycle/start/open-member.js";
