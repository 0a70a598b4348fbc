// Exports for the other packages of this repository. They can change in any release.
export { membershipOf } from "./build-own-database.js";
export { latestDamagedPath } from "./member-files/layout.js";
export { lockFile, tryLockDatabase } from "./member-locks.js";
export { type ComparedPart, type SideTable, sideTablesWhere } from "./side-tables.js";
export { writeLog } from "./member-directory.js";
