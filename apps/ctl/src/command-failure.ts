/** An error that ends a command. Its message is printed on standard error after "Error: ". */
export class CommandFailure extends Error {
  override readonly name = "CommandFailure";
  readonly exitCode: number;
  /** "text" prints `Error: <message>`, "usage" adds the command's usage, and "silent" prints nothing. */
  readonly display: "text" | "usage" | "silent";

  constructor(
    exitCode: number,
    message: string,
    options: { display?: "text" | "usage" | "silent"; cause?: unknown } = {},
  ) {
    super(message, options.cause === undefined ? undefined : { cause: options.cause });
    this.exitCode = exitCode;
    this.display = options.display ?? "text";
  }
}
