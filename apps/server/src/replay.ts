export { openReplica } from "@quorate/state-machine/replay";
