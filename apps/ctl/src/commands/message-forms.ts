import type { MessageCodec, ResponseHeader } from "@quorate/proto";
import { CommandFailure } from "../command-failure.js";
import { ExitCode } from "../exit-codes.js";
import type { Forms, PrintOptions } from "../output/forms.js";
import { messageJson } from "../output/json.js";
import type { OutputWriter } from "../output/output-writer.js";
import { printHeaderFields } from "../output/key-values.js";

/** Any response message that has a header. */
export type ResponseWithHeader = { readonly header: ResponseHeader | undefined };

/**
 * The JSON and protobuf output formats of a response, which print the message unchanged.
 * @param ids with "as wanted", --hex prints IDs in JSON as hexadecimal. Only the member commands do that.
 */
export function messageForms<M extends object>(
  codec: MessageCodec<M>,
  response: M,
  ids: "decimal" | "as wanted" = "decimal",
): Required<Pick<Forms, "json" | "protobuf">> {
  return {
    json: ({ isHex }) => messageJson(codec.name, response, { isHex: isHex && ids === "as wanted" }),
    protobuf: () => codec.encode(response),
  };
}

/** The output formats of a response that has only a header. `line` is the message in the simple format. */
export function doneForms<M extends ResponseWithHeader>(codec: MessageCodec<M>, response: M, line: string): Forms {
  return {
    simple: (page) => page.line(line),
    fields: (page, options) => printHeaderFields(page, response.header, options),
    ...messageForms(codec, response),
  };
}

/** Builds the printer for `-w fields`, which prints the header and then calls `print`. */
export function fieldsBelowHeader(
  header: ResponseHeader | undefined,
  print: (page: OutputWriter, options: PrintOptions) => void,
): NonNullable<Forms["fields"]> {
  return (page, options) => {
    printHeaderFields(page, header, options);
    print(page, options);
  };
}

/** A wrong number or shape of arguments. */
export function badArguments(message: string): CommandFailure {
  return new CommandFailure(ExitCode.BadArguments, message);
}
