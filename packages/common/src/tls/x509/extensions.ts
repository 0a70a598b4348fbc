import { withCode } from "../../coded-error.js";
import { AsnParser } from "@peculiar/asn1-schema";
import { BasicConstraints, ExtendedKeyUsage, type Extension } from "@peculiar/asn1-x509";
import { decode, type Element, isDer, isMinimalInteger, isSmallOid, shapeOf, tags } from "./der.js";
import {
  areValidAltNames,
  areValidConstraints,
  type NameConstraints,
  type Names,
  readNames,
} from "./name-constraints.js";
import type { Policies } from "./policies.js";

/** What path validation needs of a certificate's extensions. */
export type Extensions = Readonly<{
  basicConstraints: Readonly<{ isCa: boolean; pathLength: number }> | undefined;
  /** False if the key usage lists others, but not keyCertSign. */
  maySignCertificates: boolean;
  /** The same for digitalSignature. */
  maySignHandshakes: boolean;
  /** The extended key usages. */
  purposes: readonly string[] | undefined;
  /** The subject alternative names. */
  names: Names;
  /** The exact bytes of the subjectAltName extension, in hexadecimal. */
  rawNames: string | undefined;
  constraints: NameConstraints | undefined;
  policies: Policies;
  /** The object identifier of the first extension that Go's parser refuses. */
  malformed: string | undefined;
  /** The object identifier of the first critical extension that Go does not process. */
  unhandled: string | undefined;
}>;

const ids = {
  subjectKeyId: "2.5.29.14",
  keyUsage: "2.5.29.15",
  altNames: "2.5.29.17",
  basicConstraints: "2.5.29.19",
  nameConstraints: "2.5.29.30",
  distributionPoints: "2.5.29.31",
  policies: "2.5.29.32",
  policyMappings: "2.5.29.33",
  authorityKeyId: "2.5.29.35",
  policyConstraints: "2.5.29.36",
  purposes: "2.5.29.37",
  inhibitAnyPolicy: "2.5.29.54",
  authorityAccess: "1.3.6.1.5.5.7.1.1",
} as const;

type SyntaxCheck = (value: Element) => boolean;

/**
 * A check for a SEQUENCE. `shape` must match its children's tags, each in hexadecimal and followed by a space, and
 * every child must pass `each`.
 */
function sequence(shape: RegExp, each: SyntaxCheck = () => true): SyntaxCheck {
  return (value) => value.tag === tags.sequence && shape.test(shapeOf(value)) && value.children.every(each);
}

const isCount: SyntaxCheck = ({ content }) =>
  isMinimalInteger(content) && content.length <= 4 && (content[0] ?? 0) < 0x80;

/** Extensions that restrict a certificate. One that cannot be read makes the certificate unusable. */
const restrictingExtensions: Readonly<Record<string, SyntaxCheck>> = {
  [ids.keyUsage]: ({ tag }) => tag === tags.bits,
  // OpenSSL would also read a DNS name in constructed form, which Go and the name constraints do not see.
  [ids.altNames]: sequence(/^((a0|81|82|a3|a4|a5|86|87|88) )*$/),
  [ids.basicConstraints]: sequence(/^(1 )?(2 )?$/, (field) => field.tag === tags.boolean || isCount(field)),
  [ids.nameConstraints]: sequence(/^(a0 )?(a1 )?$/, ({ children }) => children.every(sequence(/^\w+ /))),
  [ids.policyMappings]: sequence(/^/, sequence(/^6 6 $/)),
  [ids.policyConstraints]: sequence(/^(80 )?(81 )?$/, isCount),
  [ids.purposes]: sequence(/^(6 )*$/),
  [ids.inhibitAnyPolicy]: (value) => value.tag === tags.integer && isCount(value),
};

const informativeExtensions: Readonly<Record<string, SyntaxCheck>> = {
  [ids.subjectKeyId]: ({ tag }) => tag === tags.octets,
  [ids.authorityKeyId]: sequence(/^/),
  [ids.policies]: sequence(/^/, sequence(/^6 /)),
  [ids.distributionPoints]: sequence(
    /^/,
    sequence(/^/, (field) => field.tag !== 0xa0 || shapeOf(field) === "a0 "),
  ),
  [ids.authorityAccess]: sequence(/^/, (access) => access.tag === tags.sequence && isSmallOid(access.children[0])),
};

const neverCritical: readonly string[] = [ids.subjectKeyId, ids.authorityKeyId, ids.authorityAccess];

/** @throws if an extension that restricts the certificate is repeated or cannot be read. */
export function readExtensions(extensions: readonly Extension[]): Extensions {
  const values = new Map<string, ReturnType<typeof decode>>();
  const seen = new Set<string>();
  const malformed: string[] = [];
  for (const { extnID: id, critical, extnValue } of extensions) {
    const syntax = restrictingExtensions[id] ?? informativeExtensions[id];
    const bytes = new Uint8Array(extnValue.buffer);
    const value = syntax === undefined ? undefined : tryDecode(bytes);
    if (seen.has(id) || (syntax !== undefined && (value === undefined || !syntax(value.element)))) {
      if (id in restrictingExtensions)
        throw withCode("tls/malformed-certificate", new Error(`invalid extension ${id}`));
      malformed.push(id);
    } else if (value !== undefined) {
      values.set(id, value);
      const isExact = value.element.bytes.length === bytes.length && isDer(value.element);
      if (!isExact || (critical && neverCritical.includes(id))) malformed.push(id);
    }
    seen.add(id);
  }
  const childrenOf = (id: string): readonly Element[] => values.get(id)?.element.children ?? [];
  const parse = <T>(id: string, type: new () => T): T | undefined => {
    const node = values.get(id)?.node;
    return node === undefined ? undefined : AsnParser.fromASN(node, type);
  };

  const names = readNames(childrenOf(ids.altNames));
  // The tag 0xa0 selects the permitted subtrees of the name constraints, and 0xa1 the excluded ones.
  const subtrees = (tag: number): readonly Element[] =>
    childrenOf(ids.nameConstraints)
      .filter((side) => side.tag === tag)
      .flatMap(({ children }) => children.flatMap((subtree) => subtree.children.slice(0, 1)));
  const [permitted, excluded] = [readNames(subtrees(0xa0)), readNames(subtrees(0xa1))];
  const constraints = values.has(ids.nameConstraints) ? { permitted, excluded } : undefined;
  const policies = readPolicies((id) => values.get(id)?.element);
  const isEmpty = subtrees(0xa0).length + subtrees(0xa1).length === 0;
  if (constraints && (isEmpty || ![permitted, excluded].every(areValidConstraints)))
    malformed.push(ids.nameConstraints);
  if (!areValidAltNames(names)) malformed.push(ids.altNames);
  if (!childrenOf(ids.purposes).every(isSmallOid)) malformed.push(ids.purposes);
  if (new Set(policies.ids).size < policies.ids.length) malformed.push(ids.policies);

  const isHandled = (id: string): boolean => {
    if (id === ids.altNames) return names.others < childrenOf(id).length;
    return id === ids.nameConstraints ? permitted.others + excluded.others === 0 : values.has(id);
  };
  const basic = parse(ids.basicConstraints, BasicConstraints);
  const purposes = parse(ids.purposes, ExtendedKeyUsage);
  const [, usage = 0, moreUsage = 0] = values.get(ids.keyUsage)?.element.content ?? [];
  return {
    basicConstraints: basic && {
      isCa: basic.cA,
      pathLength: Number(basic.pathLenConstraint ?? Number.POSITIVE_INFINITY),
    },
    maySignCertificates: (usage & 0x04) !== 0 || (usage === 0 && moreUsage < 0x80),
    maySignHandshakes: (usage & 0x80) !== 0 || !values.has(ids.keyUsage),
    purposes: purposes && [...purposes],
    names,
    rawNames: values.get(ids.altNames)?.element.bytes.toString("hex"),
    constraints,
    policies,
    malformed: malformed[0],
    unhandled: extensions.find(({ extnID, critical }) => critical && !isHandled(extnID))?.extnID,
  };
}

function tryDecode(bytes: Uint8Array): ReturnType<typeof decode> | undefined {
  try {
    return decode(bytes);
  } catch {
    return undefined;
  }
}

function readPolicies(elementOf: (id: string) => Element | undefined): Policies {
  const childrenOf = (id: string): readonly Element[] => elementOf(id)?.children ?? [];
  const idAt = ({ children }: Element, index: number): string => children[index]?.content.toString("hex") ?? "";
  const countOf = (element: Element | undefined): number =>
    element?.content.readUIntBE(0, element.content.length) ?? Number.POSITIVE_INFINITY;
  const limit = (tag: number): number => countOf(childrenOf(ids.policyConstraints).find((field) => field.tag === tag));
  return {
    ids: childrenOf(ids.policies).map((policy) => idAt(policy, 0)),
    mappings: childrenOf(ids.policyMappings).map((pair) => [idAt(pair, 0), idAt(pair, 1)]),
    requireExplicitPolicy: limit(0x80),
    inhibitPolicyMapping: limit(0x81),
    inhibitAnyPolicy: countOf(elementOf(ids.inhibitAnyPolicy)),
  };
}
