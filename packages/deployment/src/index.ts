export { type Assignment, type EnvironmentFile, parseEnvironmentFile, variableOf } from "./environment-file.js";
export { type Findings, lineNumbers } from "./findings.js";
