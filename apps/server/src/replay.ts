export { openScratchDatabase } from "@quorate/state-machine/replay";
