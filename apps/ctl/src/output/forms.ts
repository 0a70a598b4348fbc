import { CommandFailure } from "../command-failure.js";
import { ExitCode } from "../exit-codes.js";
import { type JsonValue, printJson } from "./json.js";
import type { Page } from "./page.js";
import { drawTable, type Table } from "./table.js";

/** Options for the printers. `isHex` is the --hex flag. */
export type PrintOptions = { readonly isHex: boolean };

/**
 * A command's result, as one printer for each output format that it supports. Selecting a missing format is an error,
 * which is raised only after the request has been executed.
 */
export type Forms = {
  readonly simple: (page: Page, options: PrintOptions) => void;
  readonly fields?: (page: Page, options: PrintOptions) => void;
  readonly json?: (options: PrintOptions) => JsonValue;
  /** The message, or its consecutive parts. */
  readonly protobuf?: () => Uint8Array | Iterable<Uint8Array>;
  readonly table?: (options: PrintOptions) => Table;
};

/** The name of an output format, as given to --write-out. */
export type FormName = keyof Forms;

const names: ReadonlySet<string> = new Set(["simple", "fields", "json", "protobuf", "table"] satisfies FormName[]);

/** @throws CommandFailure if `name` is not an output format. */
export function formNamed(name: string): FormName {
  if (!names.has(name)) throw new CommandFailure(ExitCode.BadFeature, "unsupported output format");
  return name as FormName;
}

/** Prints a result in one output format. @throws CommandFailure if the result does not support it. */
export function printForm(page: Page, forms: Forms, name: FormName, options: PrintOptions): void {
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

function unsupported(name: FormName): never {
  throw new CommandFailure(ExitCode.BadFeature, `${name} not supported as output format`);
}
