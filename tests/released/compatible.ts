// The rules by which the files in `types/` compare a released type with today's.

/** Compiles only if a `Value` can be used as a `Target`. */
export type Fits<Value extends Target, Target> = Value;

/** Stands for a type parameter. */
export type Sample = { readonly sample: true };

type IsUnion<Type, Whole = Type> = Type extends unknown ? ([Whole] extends [Type] ? false : true) : never;
type Tags<Case> = Case extends object ? Pick<Case, keyof Case & ("kind" | "code" | "type")> : Case;

/**
 * What today's type gives a program that reads it as `Then`. A union, such as that of a package's faults, may gain cases.
 * An optional member may not go, although its absence would be assignable.
 */
export type Provides<Now, Then> = keyof Then extends keyof Now
  ? true extends IsUnion<Now>
    ? Extract<Now, Tags<Then>>
    : Now
  : { removed: Exclude<keyof Then, keyof Now> } | undefined;

/** Members that are not compared. Each is explained under "Upgrading" in the changelog. */
type Exceptions = {
  // Callers of 0.4.0 need it to be required.
  "0.3.0 replica.Replica": "adoptState";
  // It was documented as internal, and implementations of 0.3.0 need it to be optional.
  "0.4.0 mvcc.Mvcc": "openHistory";
};

export type Exempt<Type, Name> = Name extends keyof Exceptions ? Pick<Type, Exceptions[Name] & keyof Type> : unknown;
