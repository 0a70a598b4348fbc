export { findCorrupt } from "./corruption-check.js";
export { FormatUpgrade } from "./format-upgrade.js";
