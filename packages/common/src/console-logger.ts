import { type LogFields, type Logger, silentLogger } from "./logger.js";

/** Prints only errors. It is the default where the failure of an application's callback would otherwise be invisible. */
export function consoleErrorLogger(): Logger {
  const print = (message: string, fields: LogFields = {}): void => console.error(message, fields);
  return { ...silentLogger, error: print, fatal: print };
}
