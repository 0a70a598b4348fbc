import { format } from "node:util";
import { AssertionError, type Logger } from "@quorate/common";
import { Code, type Status } from "./status.js";

/** Converts a handler's exception to a status. An assertion failure is rethrown, so that it ends the process. */
export function handlerFailure(error: unknown, path: string, logger: Logger): Status {
  if (error instanceof AssertionError) throw error;
  return reportFailure(error, path, logger);
}

/** Logs the error, and returns a status that reveals nothing of it. */
export function reportFailure(error: unknown, path: string, logger: Logger): Status {
  const text = error instanceof Error ? (error.stack ?? error.message) : format(error);
  logger.error("grpc handler failed", { "rpc.method": path, error: text });
  return { code: Code.Internal, message: "internal error" };
}

/** Detects a handler that is an async function, which the callback types allow although they return `void`. */
export function isPromise(result: unknown): result is PromiseLike<unknown> {
  return typeof (result as PromiseLike<unknown> | undefined)?.then === "function";
}
