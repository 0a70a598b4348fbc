import { type ExportResult, ExportResultCode } from "@opentelemetry/core";
import { type LogFields, type Logger, RealClock } from "@quorate/common";
import { RejectionLog } from "@quorate/common/internal";

/**
 * Returns a function that logs a failed export, at most every ten seconds. OpenTelemetry reports it only to its global
 * error handler, which belongs to the application.
 */
export function exportFailureLog(
  message: string,
  address: string,
  logger: Logger,
): (result: ExportResult, fields?: LogFields) => void {
  const failures = new RejectionLog(message, { clock: new RealClock(), logger });
  const collector = address.replace(/\/\/[^/]*@/, "//");
  return ({ code, error }, fields) => {
    if (code === ExportResultCode.SUCCESS) return;
    // A failed connection to a name with several addresses has a code and no message.
    const reason = error?.message || (error as { code?: string } | undefined)?.code || "unknown error";
    failures.add(reason, { collector, ...fields });
  };
}
