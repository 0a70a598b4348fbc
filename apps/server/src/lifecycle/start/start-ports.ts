import type { Disk } from "@quorate/common";
import type { MemberFiles } from "@quorate/datadir";
import type { MemberPorts } from "../../member/member-options.js";

/** The ports of a member, with the owner of its files and the disk of its log. */
export type StartPorts = MemberPorts & Readonly<{ files: MemberFiles; logDisk: Disk }>;
