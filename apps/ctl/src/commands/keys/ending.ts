import { ClientError } from "@quorate/client";
import { messageOf } from "@quorate/common/internal";
import { CommandFailure } from "../../command-failure.js";
import { toCommandFailure } from "../../connection/go-error.js";
import { ExitCode } from "../../exit-codes.js";
import { ClosedPipe } from "../../process-io.js";

export function keysText(count: number, kind = ""): string {
  return `${count} ${kind}${count === 1 ? "key" : "keys"}`;
}

/** Adds to the cause of an early end what the command has done until then. */
export function stoppedFailure(cause: unknown, outcome: string): CommandFailure {
  const failure = cause instanceof ClientError ? toCommandFailure(cause) : cause;
  const otherCode = failure instanceof ClosedPipe ? ExitCode.BrokenPipe : ExitCode.Error;
  const exitCode = failure instanceof CommandFailure ? failure.exitCode : otherCode;
  return new CommandFailure(exitCode, `${messageOf(failure)}; ${outcome}`, { cause });
}
