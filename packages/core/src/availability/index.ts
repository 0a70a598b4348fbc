export { ApplyLag } from "./apply-lag.js";
export { LinkMeter } from "./link-meter.js";
export { decodeBypassReport, decodeReport, encodeBypassReport, encodeReport } from "./link-report.js";
export { Links } from "./links.js";
