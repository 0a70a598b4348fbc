export { DivergenceCheck } from "./divergence-check.js";
export { EntryExaminer } from "./entry-examiner.js";
export { importMigration, loadMigration } from "./load-migration.js";
