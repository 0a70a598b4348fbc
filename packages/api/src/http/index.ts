export { type AccessPolicy, addCorsHeaders, allowedOrigin, checkAccess, isCallPath } from "./access-checks.js";
export { cleanPath, parseTarget, redirect, rewriteLegacyPath } from "./request-path.js";
export {
  methodNotAllowed,
  notFound,
  notFoundPage,
  type Page,
  plainTextPage,
  plainTextResponse,
  responseOf,
  textResponse,
  withoutBody,
} from "./responses.js";
