import { packageDirectoryOf } from "../workspace.mjs";

/** Every error of a published package has a `code`. That includes internal ones, which users see as a `cause`. */
export function checkErrorCodes({ facts, packages }, report) {
  for (const [file, fact] of facts) {
    const isLibrary = /^packages\/[^/]+\/src\//.test(file) && !packages.get(packageDirectoryOf(file))?.manifest.private;
    // The rest of the server runs in a thread, whose failures reach the application as a `MemberError`.
    if (!isLibrary && !file.startsWith("apps/server/src/embed/")) continue;
    for (const { line, text } of fact.uncodedErrors) report(file, line, "error-code", text);
  }
}
