export type { LinkFault } from "@quorate/testkit";
