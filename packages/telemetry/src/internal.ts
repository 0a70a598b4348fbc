// Exports for the other packages of this repository. They can change in any release.
export { hideUrlPasswords } from "./url-passwords.js";
