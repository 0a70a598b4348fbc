/** The policy extensions of a certificate. Policies are object identifiers in hexadecimal, and absent limits are infinite. */
export type Policies = Readonly<{
  ids: readonly string[];
  mappings: readonly (readonly [issuer: string, subject: string])[];
  requireExplicitPolicy: number;
  inhibitPolicyMapping: number;
  inhibitAnyPolicy: number;
}>;

const anyPolicy = "551d2000";

/**
 * The policy processing of RFC 5280, section 6.1, which OpenSSL skips by default. The verifier asks for no particular policy, so the
 * deepest level of the policy tree is all that matters.
 * @param path from the top, without the trust anchor.
 */
export function satisfiesPolicies(path: readonly Readonly<{ policies: Policies; isSelfIssued: boolean }>[]): boolean {
  /** The policies that the next certificate may assert: the expected_policy_sets of the tree's deepest level. */
  let expected = new Set([anyPolicy]);
  // The RFC's counters explicit_policy, policy_mapping and inhibit_anyPolicy.
  let [explicit, mapping, any] = [Number.POSITIVE_INFINITY, Number.POSITIVE_INFINITY, Number.POSITIVE_INFINITY];
  for (const [index, { policies, isSelfIssued }] of path.entries()) {
    const isLeaf = index === path.length - 1;
    const valid = new Set(
      policies.ids.filter((id) => id !== anyPolicy && (expected.has(id) || expected.has(anyPolicy))),
    );
    if (policies.ids.includes(anyPolicy) && (any > 0 || (isSelfIssued && !isLeaf))) {
      for (const id of expected) valid.add(id);
    }
    if (isLeaf) return valid.size > 0 || (explicit > 1 && policies.requireExplicitPolicy !== 0);

    const isTreeAlive = path.slice(0, index + 1).every((above) => above.policies.ids.length > 0);
    if (isTreeAlive && mapping > 0 && policies.mappings.flat().includes(anyPolicy)) return false;
    expected = new Set([...valid].filter((id) => policies.mappings.every(([from]) => from !== id)));
    for (const [from, to] of mapping > 0 ? policies.mappings : []) {
      if (valid.has(from) || valid.has(anyPolicy)) expected.add(to);
    }
    const step = isSelfIssued ? 0 : 1;
    explicit = Math.min(explicit - step, policies.requireExplicitPolicy);
    mapping = Math.min(mapping - step, policies.inhibitPolicyMapping);
    any = Math.min(any - step, policies.inhibitAnyPolicy);
  }
  return true;
}
