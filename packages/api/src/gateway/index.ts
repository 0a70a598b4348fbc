export { errorResponseOf } from "./error-responses.js";
export { Gateway, unroutedResponse } from "./gateway.js";
