/** Describes why input could not be decoded. `offset` counts from the start of the array passed to `decode`. */
export type ProtoFault =
  | { readonly code: "proto/malformed"; readonly offset: number; readonly reason: string }
  | { readonly code: "proto/json"; readonly path: string; readonly reason: string };

/**
 * The error for invalid input. `code` is "proto/malformed" for invalid wire format, and "proto/json" for invalid JSON.
 * It has the shape of the other packages' coded errors, which this package may not import.
 */
export class ProtoError extends Error {
  readonly code: ProtoFault["code"];
  readonly fault: ProtoFault;

  constructor(fault: ProtoFault, options?: ErrorOptions) {
    super(
      fault.code === "proto/malformed"
        ? `${fault.code}: the message is invalid at offset ${fault.offset}: ${fault.reason}`
        : `${fault.code}: the JSON is invalid at ${fault.path}: ${fault.reason}`,
      options,
    );
    this.name = "ProtoError";
    this.code = fault.code;
    this.fault = fault;
  }
}
