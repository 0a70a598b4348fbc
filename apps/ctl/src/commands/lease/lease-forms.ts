import { ClientError } from "@quorate/client";
import { ResponseHeader } from "@quorate/proto";
import { CommandFailure } from "../../command-failure.js";
import { errorText, isLoginFailure } from "../../connection/go-error.js";
import { ExitCode } from "../../exit-codes.js";
import type { Forms, PrintOptions } from "../../output/forms.js";
import { type JsonValue, messageJson } from "../../output/json.js";
import { hexId } from "../../output/key-values.js";

/**
 * The JSON and protobuf output of lease commands. JSON merges the header and the result, and protobuf has only the
 * header.
 */
export function leaseForms(
  header: ResponseHeader | undefined,
  fields: Readonly<Record<string, JsonValue>>,
): Required<Pick<Forms, "json" | "protobuf">> {
  return {
    json: () => ({ ...messageJson(ResponseHeader.name, header ?? ResponseHeader.create()), ...fields }),
    protobuf: () => ResponseHeader.encode(header ?? {}),
  };
}

/** Formats a lease ID for `-w fields`. */
export function leaseField(id: bigint, { isHex }: PrintOptions): string {
  return isHex ? hexId(id) : id.toString();
}

/** Prefixes a client error with the operation that failed, as in `failed to grant lease (…)`. */
export function leaseFailure(error: unknown, what: string): unknown {
  if (!(error instanceof ClientError) || isLoginFailure(error)) return error;
  return new CommandFailure(ExitCode.Error, `${what} (${errorText(error)})`, { cause: error });
}

/** Gives a failed lease query the exit code of a connection failure. */
export function leaseQueryFailure(error: unknown): unknown {
  if (!(error instanceof ClientError)) return error;
  return new CommandFailure(ExitCode.BadConnection, errorText(error), { cause: error });
}
