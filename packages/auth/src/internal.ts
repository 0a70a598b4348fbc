// Exports for the other packages of this repository. They can change in any release.
export { type JwtMethod, jwtMethods, readJwtKeys } from "./jwt-keys.js";
export { isGrantable } from "./key-range.js";
export { findPasswordError, hashPasswordSync } from "./passwords.js";
export { rootName } from "./records.js";
