export { OriginCheck, type OriginRecord } from "./origin-check.js";
