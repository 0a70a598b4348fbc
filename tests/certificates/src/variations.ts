import { dns, element, email, hex, integer, ip, name, oid, sequence, uri } from "./der.js";
import type { Draft, Extension, KeyType } from "./issue.js";
import {
  altNames,
  authority,
  basicConstraints,
  clientAuth,
  keyUsage,
  type Plan,
  purposes,
  remove,
  serverAuth,
  set,
} from "./plan.js";

export type Variation = Readonly<{
  title: string;
  apply(plan: Plan): void;
  /** What Quorate may do with such a chain, unlike Go. docs/reference/certificates.md lists it. */
  difference?: "accepts" | "refuses";
  /** The same edit without the difference. It is needed where the edit replaces what another variation has set. */
  twin?(plan: Plan): void;
}>;

const all: Variation[] = [];
export const variations: readonly Variation[] = all;

type Edit = (plan: Plan) => unknown;

function vary(title: string, apply: Edit, difference?: Variation["difference"], twin?: Edit): void {
  all.push({ title, apply, ...(difference && { difference }), ...(twin && { twin }) });
}

type Change = Partial<Draft> | Extension;
type Place = "leaf" | "issuer" | "root";
const everywhere: readonly Place[] = ["leaf", "issuer", "root"];
const above: readonly Place[] = ["issuer", "root"];

function at(
  places: readonly Place[],
  title: string,
  change: Change,
  ...[difference, twin]: [Variation["difference"]?, Change?]
): void {
  for (const place of places) {
    const edit = (one: Change) => (plan: Plan) =>
      "id" in one ? set(plan[place], one) : Object.assign(plan[place], one);
    vary(`${place}: ${title}`, edit(change), difference, twin && edit(twin));
  }
}

/** OpenSSL refuses this in both directions and Go ignores it, so it sends any chain through the second verification. */
export const refusedByOpenSsl: Variation = {
  title: "leaf: nsCertType=email",
  apply: ({ leaf }) => set(leaf, { id: "2.16.840.1.113730.1.1", value: hex("03020520") }),
};
all.push(refusedByOpenSsl);

// Subjects and issuers.
for (const keyIds of ["none", "subject", "both"] as const) {
  vary(`leaf named like its issuer, key identifiers: ${keyIds}`, ({ leaf, issuer }) =>
    Object.assign(leaf, { subject: issuer.subject, keyIds }),
  );
}
vary("one name for the whole chain", ({ leaf, authorities }) => {
  for (const draft of [leaf, ...authorities]) Object.assign(draft, { subject: name(["etcd"]), keyIds: "subject" });
});
vary("leaf named like its issuer, and signed by itself", ({ leaf, issuer }) =>
  Object.assign(leaf, { subject: issuer.subject, issuer: undefined, keyIds: "none" }),
);
at(["leaf"], "common names member, other", { subject: name(["member", "other"]) });
at(["leaf"], "common names other, member", { subject: name(["other", "member"]) });
at(["leaf"], "common name with a zero byte", { subject: name(["member\0x"]) });
at(["leaf"], "no subject", { subject: name([]) });
at(["leaf"], "T61String subject", { subject: name(["member"], 0x14) });
at(everywhere, "underscore in a PrintableString", { subject: name(["a_b"], 0x13) }, "accepts", {
  subject: name(["a-b"], 0x13),
});
at(["leaf"], "another issuer name", { issuerName: name(["nobody"]) });
const issuedBy = (issuerName: Buffer) => (plan: Plan) => {
  plan.issuer.subject = name(["issuer"]);
  plan.leaf.issuerName = issuerName;
};
vary("issuer name in another string type", issuedBy(name(["Issuer"], 0x13)), "accepts", issuedBy(name(["issuer"])));

// Subject alternative names.
const hosts: readonly (readonly [string, string])[] = [
  ["*.etcd", "one.etcd"],
  ["*.etcd", "two.one.etcd"],
  ["*.etcd", "etcd"],
  ["*.etcd.test", "one.etcd.test"],
  ["*.etcd.test", "one.etcd.test."],
  ["*.my_etcd.test", "one.my_etcd.test"],
  ["*", "one"],
  ["*.*.test", "one.etcd.test"],
  ["one.*.test", "one.etcd.test"],
  ["o*.etcd.test", "one.etcd.test"],
  ["*e.etcd.test", "one.etcd.test"],
  ["ONE.Etcd.test", "one.etcd.test"],
  ["one.etcd.test.", "one.etcd.test"],
  ["one.etcd.test\0.other", "one.etcd.test"],
  ["other, DNS:one.etcd.test", "one.etcd.test"],
  ["two.etcd.test", "one.etcd.test"],
  ["127.0.0.1", "127.0.0.1"],
  ["*.0.0.1", "127.0.0.1"],
];
const named = (host: string, ...names: Buffer[]) => {
  return (plan: Plan) => set(Object.assign(plan, { host }).leaf, altNames(...names));
};
for (const [pattern, host] of hosts) vary(`${JSON.stringify(pattern)} for ${host}`, named(host, dns(pattern)));
vary("IPv4 address", named("127.0.0.1", ip("7f000001")));
vary("another IPv4 address", named("127.0.0.1", ip("7f000002")));
vary("IPv4-mapped address", named("127.0.0.1", ip("00000000000000000000ffff7f000001")));
vary("IPv6 address", named("::1", ip("00000000000000000000000000000001")));
vary("host in the common name, no SAN", ({ leaf, host }) =>
  remove(Object.assign(leaf, { subject: name([host]) }), "2.5.29.17"),
);
vary("host in the common name, IP SAN", ({ leaf, host }) =>
  set(Object.assign(leaf, { subject: name([host]) }), altNames(ip("0a000001"))),
);
const addName = (added: Buffer) => (plan: Plan) => named("one.etcd.test", dns("one.etcd.test"), added)(plan);
vary("SAN with a URI", addName(uri("spiffe://etcd.test/ns/member")));
vary("SAN with a URN", addName(uri("urn:uuid:1234")));
vary("SAN with a foreign URI", addName(uri("https://sub.other.test:8443/a%20b?c#d")));
vary("SAN with a mailbox", addName(email("admin@etcd.test")));
vary("SAN with a foreign mailbox", addName(email("admin@sub.other.test")));
vary("SAN with a principal name", addName(element(0xa0, oid("1.3.6.1.4.1.311.20.2.3"), hex("a0030c0161"))));
vary("SAN in constructed form", named("one.etcd.test", element(0xa2, element(0x16, "one.etcd.test"))), "refuses");
vary("SAN with a malformed URI", addName(uri("https://etcd.test/%zz")), "accepts", addName(uri("https://etcd.test/")));
vary("SAN with five address bytes", addName(ip("7f00000100")), "accepts", addName(dns("one.etcd.test")));
vary("SAN that is not ASCII", addName(dns("ü.etcd.test")), "accepts", addName(dns("u.etcd.test")));

// Key identifiers, serial numbers and versions.
for (const keyIds of ["none", "wrong", "serial"] as const) at(everywhere, `key identifiers: ${keyIds}`, { keyIds });
at(everywhere, "negative serial number", { serial: hex("8001") }, "accepts");
at(["leaf"], "serial number zero", { serial: hex("00") });
at(everywhere, "version 1", { version: 1 });

// Usages.
at(["leaf"], "nsCertType=server", { id: "2.16.840.1.113730.1.1", value: hex("03020640") });
at(["leaf"], "key usage: encipherment", keyUsage("0430"));
vary("RSA leaf for encipherment", ({ leaf }) => set(Object.assign(leaf, { keyType: "rsa2048" }), keyUsage("0430")));
at(above, "key usage: signatures", keyUsage("0780"));
at(above, "empty key usage", keyUsage("00"));
at(everywhere, "serverAuth", purposes(serverAuth));
at(everywhere, "clientAuth", purposes(clientAuth));
at(everywhere, "any purpose", purposes("2.5.29.37.0"));
at(everywhere, "code signing", purposes("1.3.6.1.5.5.7.3.3"));
at(["leaf", "issuer"], "server gated cryptography", purposes("2.16.840.1.113730.4.1"));
vary("leaf without usages", ({ leaf }) => {
  for (const id of ["2.5.29.15", "2.5.29.19", "2.5.29.37"]) remove(leaf, id);
});

// Basic constraints.
at(["leaf"], "is an authority", basicConstraints(true));
at(["leaf"], "explicit CA:FALSE", { id: "2.5.29.19", value: hex("3003010100") });
at(above, "CA:FALSE", basicConstraints(false));
for (const length of [0, 1]) at(above, `path length ${length}`, basicConstraints(true, length));
vary(
  "root without basic constraints",
  ({ root }) => remove(root, "2.5.29.19"),
  "accepts",
  ({ root }) => set(root, basicConstraints(true)),
);
vary("issuer without any usage", ({ issuer }) => Object.assign(issuer, { extensions: [] }));
vary("leaf issued by another leaf", ({ leaf, issuer, sent }) => {
  leaf.issuer = { ...authority("user", 5, issuer), extensions: [keyUsage("0284")] };
  sent.unshift(leaf.issuer);
});
function selfIssuedBelow(pathLength: number): Edit {
  return ({ leaf, issuer, sent }) => {
    // The limit must not replace what another variation has set.
    if (issuer.extensions.some(({ value }) => value.equals(basicConstraints(true).value))) {
      set(issuer, basicConstraints(true, pathLength));
    }
    leaf.issuer = { ...authority("", 6, issuer), subject: issuer.subject };
    sent.unshift(leaf.issuer);
  };
}
vary("self-issued authority below path length 0", selfIssuedBelow(0), "accepts", selfIssuedBelow(1));

// Name constraints.
function constraints(kind: "permits" | "excludes", bases: readonly Buffer[], isCritical = true): Extension {
  const subtrees = element(kind === "permits" ? 0xa0 : 0xa1, ...bases.map((base) => sequence(base)));
  return { id: "2.5.29.30", value: sequence(subtrees), isCritical };
}
const bases: Readonly<Record<string, Buffer>> = {
  "etcd.test": dns("etcd.test"),
  ".ETCD.test": dns(".ETCD.test"),
  "one.etcd.test": dns("one.etcd.test"),
  "cd.test": dns("cd.test"),
  "every DNS name": dns(""),
  "127.0.0.0/8": ip("7f000000ff000000"),
  "10.0.0.0/8": ip("0a000000ff000000"),
  "::/0": ip("00".repeat(32)),
};
for (const kind of ["permits", "excludes"] as const) {
  for (const [title, base] of Object.entries(bases)) {
    at(title.includes("cd.") ? above : ["issuer"], `${kind} ${title}`, constraints(kind, [base]));
  }
  const pairs: readonly (readonly [string, Buffer, Buffer])[] = [
    ["a wildcard's host", dns("two.etcd.test"), dns("*.etcd.test")],
    ["a mailbox's domain", email("other.test"), email("admin@sub.other.test")],
    ["a mailbox", email("admin@other.test"), email("admin@OTHER.test")],
    ["a URI's domain", uri("other.test"), uri("https://sub.other.test:1/")],
    ["a URI without a host", uri("other.test"), uri("urn:other.test")],
  ];
  for (const [title, base, added] of pairs) {
    vary(`issuer ${kind} ${title}`, (plan) => {
      set(plan.issuer, constraints(kind, [base]));
      addName(added)(plan);
    });
  }
}
vary("common name outside the permitted domain", ({ leaf, issuer }) => {
  set(issuer, constraints("permits", [dns("etcd.test")]));
  set(Object.assign(leaf, { subject: name(["jane.doe"]) }), altNames(ip("7f000001")));
});
vary("issuer's SAN outside the permitted domain", ({ root, issuer }) => {
  set(root, constraints("permits", [dns("etcd.test")]));
  set(issuer, altNames(dns("other.test")));
});
const directory = (commonName: string): Buffer[] => [element(0xa4, name([commonName]))];
const irrelevant = constraints("excludes", [dns("irrelevant.test")]);
at(["issuer"], "excludes another directory name", constraints("excludes", directory("other")), "accepts", irrelevant);
at(["issuer"], "permits another directory name", constraints("permits", directory("other"), false), "refuses");
at(["issuer"], "mask with a gap", constraints("excludes", [ip("0a000000ff00ff00")]), "accepts", irrelevant);

// Policies.
const [policyA, policyB, anyPolicy] = ["1.3.6.1.4.1.1.1", "1.3.6.1.4.1.1.2", "2.5.29.32.0"];
const policies = (...ids: string[]): Extension => ({
  id: "2.5.29.32",
  value: sequence(...ids.map((id) => sequence(oid(id)))),
});
const mapping = (from: string): Extension => ({ id: "2.5.29.33", value: sequence(sequence(oid(from), oid(policyB))) });
const requireExplicit = (hexFields: string): Extension => ({ id: "2.5.29.36", value: sequence(hex(hexFields)) });
const policyCases: Readonly<Record<string, readonly [string, string, ...Extension[]]>> = {
  "the same policy": [policyA, policyA],
  "another policy": [policyA, policyB],
  "any policy above": [anyPolicy, policyB],
  "any policy in the leaf": [policyA, anyPolicy],
  "an inhibited any policy": [policyA, anyPolicy, { id: "2.5.29.54", value: integer(0) }],
  "a mapped policy": [policyA, policyB, mapping(policyA)],
  "a policy that was mapped away": [policyA, policyA, mapping(policyA)],
  "a mapping of any policy": [anyPolicy, policyB, mapping(anyPolicy)],
};
for (const [title, [ofAuthorities, ofLeaf, ...extensions]] of Object.entries(policyCases)) {
  vary(`explicit policy required, ${title}`, ({ authorities, issuer, leaf }) => {
    for (const draft of authorities) set(draft, policies(ofAuthorities));
    for (const extension of [requireExplicit("800100"), ...extensions]) set(issuer, extension);
    set(leaf, policies(ofLeaf));
  });
}
at(["leaf", "issuer"], "explicit policy required", requireExplicit("800100"));
at(["issuer"], "explicit policy required after two", requireExplicit("800102"));
at(["leaf"], "critical policy", { ...policies(policyA), isCritical: true });

// Other extensions.
at(everywhere, "unknown critical extension", { id: "1.2.3.4", value: hex("0500"), isCritical: true });
at(["leaf"], "unknown extension", { id: "1.2.3.4", value: hex("ff") });
at(["leaf"], "extension with a UUID", { id: `2.25.${2n ** 100n}`, value: hex("0500") }, "accepts");
at(["leaf"], "critical key identifier", { id: "2.5.29.14", value: hex("040101"), isCritical: true });
at(["leaf"], "malformed purposes", { id: "2.5.29.37", value: hex("020101") });
at(["leaf"], "length in long form", { id: "2.5.29.19", value: hex("308100") }, "accepts", basicConstraints(false));
at(["leaf"], "malformed access information", { id: "1.3.6.1.5.5.7.1.1", value: hex("3003020101") }, "accepts");
at(["leaf"], "distribution point", {
  id: "2.5.29.31",
  value: sequence(sequence(element(0xa0, element(0xa0, uri("http://etcd.test/crl"))))),
});
vary("duplicate extension", ({ leaf }) => leaf.extensions.push(purposes(serverAuth), purposes(clientAuth)));

// Validity, keys and signatures.
at(everywhere, "expired", { untilDays: -1 });
at(everywhere, "not yet valid", { fromDays: 1 });
at(["leaf"], "valid since the year 40", { fromDays: -725_800 });
at(["leaf"], "expired in the year 40", { fromDays: -725_900, untilDays: -725_800 });
at(["root"], "valid for a century", { untilDays: 36_500 });
at(everywhere, "forged signature", { isForged: true });
for (const keyType of ["p384", "p521", "ed25519", "rsa2048", "rsa768"] satisfies KeyType[]) {
  at(["leaf", "issuer"], keyType, { keyType });
}
at(["issuer"], "p224", { keyType: "p224" });
at(everywhere, "rsa1024", { keyType: "rsa1024" }, "refuses");
at(["leaf", "issuer"], "ed448", { keyType: "ed448" }, "accepts", { keyType: "ed25519" });
at(["issuer"], "secp256k1", { keyType: "secp256k1" }, "accepts", { keyType: "p256" });
at(everywhere, "SHA-1", { hash: "sha1" });
at(["leaf"], "SHA-224", { hash: "sha224" }, "accepts", { hash: "sha256" });
at(["leaf"], "SHA-384", { hash: "sha384" });
const signedWithRsa = (change: Partial<Draft>) => (plan: Plan) => {
  plan.issuer.keyType = "rsa2048";
  Object.assign(plan.leaf, change);
};
vary("RSA with MD5", signedWithRsa({ hash: "md5" }));
vary("RSA-PSS", signedWithRsa({ pssSalt: 32 }));
vary("RSA-PSS with a long salt", signedWithRsa({ pssSalt: 48 }), "accepts", signedWithRsa({ pssSalt: 32 }));
vary("TLS 1.2", (plan) => Object.assign(plan, { isTls12: true }));

// Bundles and reissued authorities.
vary("intermediates in reverse", ({ sent }) => sent.reverse());
vary("intermediates twice", ({ sent }) => sent.push(...sent));
vary("an intermediate is missing", ({ sent }) => sent.pop());
vary("root is sent", ({ sent, root }) => sent.push(root));
vary("an unrelated certificate is sent", ({ sent }) => sent.unshift(authority("unrelated", 7)));
vary(
  "a certificate with a negative serial number is sent",
  ({ sent }) => sent.push({ ...authority("unrelated", 7), serial: hex("80") }),
  "accepts",
);
vary("only the issuer is trusted", (plan) => Object.assign(plan, { trusted: [plan.issuer] }));
vary("only the leaf is trusted", (plan) => Object.assign(plan, { trusted: [plan.leaf] }));
vary("intermediates are in the CA file", (plan) => Object.assign(plan, { trusted: [...plan.authorities], sent: [] }));
vary("another root is trusted", (plan) => {
  plan.sent.push(plan.root);
  plan.trusted = [authority("another", 7)];
});
vary("only a namesake of the root is trusted", (plan) => Object.assign(plan, { trusted: [authority("root", 7)] }));
vary("trusted self-signed leaf", (plan) => {
  plan.leaf.issuer = undefined;
  Object.assign(plan, { trusted: [plan.leaf], sent: [] });
});
vary("leaf is the trusted root, issued again", (plan) => {
  Object.assign(plan.leaf, { issuer: undefined, subject: plan.root.subject, keySlot: plan.root.keySlot });
  set(plan.root, plan.leaf.extensions.find(({ id }) => id === "2.5.29.17") ?? altNames(dns(plan.host)));
});
const reissues: Readonly<Record<string, Partial<Draft>>> = {
  "an expired issue": { untilDays: -1 },
  "a later issue": { untilDays: 900 },
  "an issue that is no authority": { extensions: [basicConstraints(false)] },
  "a namesake": { keySlot: 8, keyIds: "none" },
};
for (const [title, change] of Object.entries(reissues)) {
  const copy = (draft: Draft): Draft => ({ ...draft, serial: hex("55"), ...change });
  for (const add of ["unshift", "push"] as const) {
    const order = add === "push" ? "last" : "first";
    vary(`${title} of the root comes ${order}`, ({ trusted, root }) => trusted[add](copy(root)));
    vary(`${title} of the issuer is sent ${order}`, ({ sent, issuer }) => sent[add](copy(issuer)));
  }
}
vary("root is cross-signed by an expired root", ({ root, sent, trusted }) => {
  const former = { ...authority("former", 7), untilDays: -1 };
  sent.push({ ...root, issuer: former });
  trusted.unshift(former);
});
vary("authorities sign each other", ({ root, sent }) => {
  const other = authority("other", 7, root);
  sent.push({ ...root, issuer: other }, other);
});
