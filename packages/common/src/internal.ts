// Exports for the other packages of this repository. They can change in any release.
export { verificationErrorOf } from "./tls/openssl-verdict.js";
