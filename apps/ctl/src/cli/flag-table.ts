/** The type, default value and help text of a flag. */
export type FlagSpec = (
  | { readonly kind: "bool"; readonly default?: boolean }
  | {
      readonly kind: "string";
      readonly default?: string;
      /** The flag can stand alone, and then has `value`. It takes the next word only if that matches `takes`. */
      readonly optional?: { readonly value: string; readonly takes: RegExp };
    }
  /** 64 bits, decimal, or with 0x, 0o, 0b. */
  | { readonly kind: "int"; readonly default?: bigint }
  /** 64 bits without a sign. */
  | { readonly kind: "uint"; readonly default?: bigint }
  /** Held in milliseconds; written as Go does: 5s, 1m30s. */
  | { readonly kind: "duration"; readonly default?: number }
  /** A comma-separated list of addresses. Repeating the flag appends to the list. */
  | { readonly kind: "strings"; readonly default?: readonly string[] }
) & {
  readonly help: string;
  readonly short?: string;
  /** Marks a flag that etcdctl lacks. To match etcdctl's output, --debug omits it while it has its default value. */
  readonly isQuorateOnly?: boolean;
};

/** The flags of a command, by name without dashes. */
export type FlagTable = Readonly<Record<string, FlagSpec>>;

type ValueOf<S extends FlagSpec> = {
  bool: boolean;
  string: string;
  int: bigint;
  uint: bigint;
  duration: number;
  strings: readonly string[];
}[S["kind"]];

/** The values of the flags of a table. */
export type FlagValues<T extends FlagTable> = { readonly [Name in keyof T]: ValueOf<T[Name]> };

/** The value of a flag of any kind. */
export type FlagValue = ValueOf<FlagSpec>;

const zero = { bool: false, string: "", int: 0n, uint: 0n, duration: 0, strings: [] } as const;

/** The value of a flag that was not given. */
export function defaultOf(spec: FlagSpec): FlagValue {
  return spec.default ?? zero[spec.kind];
}
