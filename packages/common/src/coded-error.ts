/** The machine-readable description of an error: a code, and the fields that belong to that code. */
export type CodedFault = { readonly code: string };

/**
 * The base of each package's error class. Callers identify an error by `code`, never by its message or identity. The
 * message is for people.
 */
export class CodedError<Detail extends CodedFault> extends Error {
  /** The same as `fault.code`. */
  readonly code: Detail["code"];
  /** The error's detail: its code and the fields that belong to that code. */
  readonly fault: Detail;

  /** @param sentence follows the code in the message. Default: the other fields of the detail. */
  constructor(fault: Detail, options?: ErrorOptions, sentence?: string) {
    super(sentence === undefined ? describeFault(fault) : `${fault.code}: ${sentence}`, options);
    this.name = new.target.name;
    this.code = fault.code;
    this.fault = fault;
  }
}

/** Gives a stable code to an error of a built-in class, such as a `TypeError`. */
export function withCode<Base extends Error>(
  code: `${string}/${string}`,
  error: Base,
): Base & { readonly code: string } {
  return Object.assign(error, { code });
}

/** The message of anything that was thrown. */
export function messageOf(thrown: unknown): string {
  return thrown instanceof Error ? thrown.message : String(thrown);
}

/** Anything that was thrown, as an `Error`. */
export function toError(thrown: unknown): Error {
  return thrown instanceof Error ? thrown : withCode("error/not-an-error", new Error(String(thrown)));
}

/** `JSON.parse`, whose `SyntaxError` has the code "json/malformed". */
export function parseJsonText(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch (error) {
    throw withCode("json/malformed", error as Error);
  }
}

/** The code of an error from the system, Node or a dependency, such as "ENOENT". Only Quorate's own codes have a slash. */
export function systemCodeOf(error: unknown): string | undefined {
  const code = (error as { code?: unknown } | undefined)?.code;
  return typeof code === "string" && !code.includes("/") ? code : undefined;
}

/** Formats an error detail as `code key=value key=value`. Bytes are shown by their length only. */
export function describeFault(fault: CodedFault): string {
  const parts = [fault.code];
  for (const [key, value] of Object.entries(fault as Readonly<Record<string, unknown>>)) {
    if (key === "code" || value === undefined) continue;
    parts.push(`${key}=${value instanceof Uint8Array ? `<${value.length} bytes>` : String(value)}`);
  }
  return parts.join(" ");
}
