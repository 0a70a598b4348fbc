import type {
  Compare_CompareResult,
  Compare_CompareTarget,
  RangeRequest_SortOrder,
  RangeRequest_SortTarget,
} from "@quorate/proto";
import type { Pace } from "./slow-reader.js";

/** The mixed keys are of very different lengths, and so are their values. */
export const mixedKeyCount = 24;

/** So many mixed keys from this one on. */
export type MixedSpan = Readonly<{ key: number; keys: number }>;

/** Revisions are counted back from the newest one at the time of the request. */
export type MixedRange = MixedSpan &
  Readonly<{
    kind: "range";
    limit?: number;
    order?: keyof typeof RangeRequest_SortOrder;
    target?: keyof typeof RangeRequest_SortTarget;
    keysOnly?: boolean;
    countOnly?: boolean;
    isSerializable?: boolean;
    back?: Readonly<Partial<Record<"revision" | "minMod" | "maxMod" | "minCreate" | "maxCreate", number>>>;
  }>;

/** `operand` is a version, a lease (0 for none), a count of revisions back, or the first byte of a value. */
export type MixedComparison = MixedSpan &
  Readonly<{ target: keyof typeof Compare_CompareTarget; result: keyof typeof Compare_CompareResult; operand: number }>;

export type MixedRequest =
  | MixedRange
  | Readonly<{ kind: "put"; key: number; bytes: number; lease: number | undefined; prevKv: boolean }>
  | (MixedSpan & Readonly<{ kind: "delete"; prevKv: boolean }>)
  /** A nested transaction only reads. */
  | Readonly<{
      kind: "txn";
      compare: readonly MixedComparison[];
      success: readonly MixedRequest[];
      failure: readonly MixedRequest[];
    }>;

/** A request about the mixed keys. Without a pace, the client reads its response at once. */
export type MixedAction = Readonly<
  (
    | { kind: "mixed-request"; request: MixedRequest }
    | { kind: "range-stream"; request: MixedRange }
    | { kind: "lease-keys"; lease: number }
  ) & { pace?: Pace | undefined }
>;
