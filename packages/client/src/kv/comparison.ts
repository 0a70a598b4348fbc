import { Compare, Compare_CompareResult, Compare_CompareTarget } from "@quorate/proto";
import { checkOneOf } from "@quorate/common/internal";
import { checked, checkedBigInt } from "../checks.js";
import { encodeCopy } from "../codec.js";
import { type Span, wireRange } from "../span.js";
import type { Codecs } from "./entry.js";

/** The operator of a comparison. The stored value is on its left. */
export type Relation = "=" | "!=" | "<" | ">";

/** One condition of a transaction. For a span, which is a range of keys, it must hold for every key in the range. */
export type Comparison = {
  /** @internal */
  readonly compare: Compare;
};

const results = {
  "=": Compare_CompareResult.EQUAL,
  "!=": Compare_CompareResult.NOT_EQUAL,
  "<": Compare_CompareResult.LESS,
  ">": Compare_CompareResult.GREATER,
} as const;

/** The conditions that transactions can have, for keys and values of one kind. */
export class Comparisons<K, V> {
  readonly #codecs: Codecs<K, V>;

  constructor(codecs: Codecs<K, V>) {
    this.#codecs = codecs;
  }

  /** The key is there. */
  exists(key: K): Comparison {
    return this.version(key, ">", 0n);
  }

  /** The key is not there; over a span: none is. */
  missing(target: K | Span<K>): Comparison {
    return this.createRevision(target, "=", 0n);
  }

  /** A key that is not there has no value: every condition on it is false. Values are compared as bytes. */
  value(target: K | Span<K>, relation: Relation, value: V): Comparison {
    return this.#make(target, relation, Compare_CompareTarget.VALUE, {
      kind: "value",
      value: encodeCopy(this.#codecs.value, value),
    });
  }

  /** Compares the key's version, which is 0n for a missing key. */
  version(target: K | Span<K>, relation: Relation, version: bigint): Comparison {
    return this.#make(target, relation, Compare_CompareTarget.VERSION, { kind: "version", value: version });
  }

  /** Compares the key's create revision, which is 0n for a missing key. */
  createRevision(target: K | Span<K>, relation: Relation, revision: bigint): Comparison {
    return this.#make(target, relation, Compare_CompareTarget.CREATE, { kind: "createRevision", value: revision });
  }

  /** Compares the key's mod revision, which is 0n for a missing key. */
  modRevision(target: K | Span<K>, relation: Relation, revision: bigint): Comparison {
    return this.#make(target, relation, Compare_CompareTarget.MOD, { kind: "modRevision", value: revision });
  }

  /** Compares the ID of the key's lease, which is 0n for a key that is missing or has no lease. */
  lease(target: K | Span<K>, relation: Relation, lease: bigint): Comparison {
    return this.#make(target, relation, Compare_CompareTarget.LEASE, { kind: "lease", value: lease });
  }

  #make(
    key: K | Span<K>,
    relation: Relation,
    target: Compare_CompareTarget,
    targetUnion: NonNullable<Compare["targetUnion"]>,
  ): Comparison {
    if (!Object.hasOwn(results, relation))
      checked("client/bad-option", () => checkOneOf(relation, "relation", Object.keys(results)));
    if (targetUnion.kind !== "value") checkedBigInt(targetUnion.value, targetUnion.kind);
    const range = wireRange(key, this.#codecs.key);
    return { compare: Compare.create({ ...range, target, result: results[relation], targetUnion }) };
  }
}
