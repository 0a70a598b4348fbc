// Exports for the other packages of this repository. They can change in any release.
export { lockFile, tryLockDatabase } from "./member-locks.js";
