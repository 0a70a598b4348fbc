import { CommandFailure } from "../command-failure.js";
import { ExitCode } from "../exit-codes.js";
import { type JsonValue, printJson } from "./json.js";
import type { OutputWriter } from "./output-writer.js";
import { drawTable, type Table } from "./table.js";

/** Options for the printers. `isHex` is the --hex flag. */
export type PrintOptions = { readonly isHex: boolean };

/**
 * A command's result, as one printer for each output format that it supports. Selecting a missing format is an error,
 * which is raised only after the request has been executed.
 */
export type Forms = {
  readonly simple: (page: OutputWriter, options: PrintOptions) => void;
  readonly fields?: (page: OutputWriter, options: PrintOptions) => void;
  readonly json?: (options: PrintOptions) => JsonValue;
  /** The message, or its consecutive parts. */
  readonly protobuf?: () => Uint8Array | Iterable<Uint8Array>;
  readonly table?: (options: PrintOptions) => Table;
};

/** The name of an output format, as given to --write-out. */
export type OutputFormat = keyof Forms;

const names: ReadonlySet<string> = new Set(["simple", "fields", "json", "protobuf", "table"] satisfies OutputFormat[]);

/** @throws CommandFailure if `name` is not an output format. */
export function checkOutputFormat(name: string): OutputFormat {
  if (!names.has(name)) throw new CommandFailure(ExitCode.BadFeature, "unsupported output format");
  return name as OutputFormat;
}

/** Prints a result in one output format. @throws CommandFailure if the result does not support it. */
export function printInFormat(page: OutputWriter, forms: Forms, name: OutputFormat, options: PrintOptions): void {
  switch (name) {
    case "simple":
      forms.simple(page, options);
      break;
    case "fields":
      (forms.fields ?? unsupported(name))(page, options);
      break;
    case "json":
      printJson(page, (forms.json ?? unsupported(name))(options));
      page.line();
      break;
    case "protobuf": {
      const message = (forms.protobuf ?? unsupported(name))();
      for (const part of message instanceof Uint8Array ? [message] : message) page.bytes(part);
      break;
    }
    case "table":
      page.text(drawTable((forms.table ?? unsupported(name))(options)));
      break;
  }
}

function unsupported(name: OutputFormat): never {
  throw new CommandFailure(ExitCode.BadFeature, `${name} not supported as output format`);
}
