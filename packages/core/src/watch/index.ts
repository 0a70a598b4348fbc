export type { Watch } from "./watch-streams.js";
