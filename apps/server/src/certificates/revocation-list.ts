import { readCredentialText } from "@quorate/common/internal";

const pemBlock = /-----BEGIN (X509 )?CRL-----([\s\S]*?)-----END \1?CRL-----/g;
const Tag = { integer: 0x02, utcTime: 0x17, generalizedTime: 0x18, sequence: 0x30 } as const;

/**
 * Reads the revoked serial numbers from a CRL in DER, or from any number of CRLs in PEM. As in etcd, the time of the
 * next update is ignored, so an expired list still revokes.
 *
 * The DER is parsed directly. An ASN.1 library creates an object for every element, which takes seconds for a hundred
 * thousand certificates, and the member would miss its heartbeats.
 * @returns the numbers as `serialOf` writes them.
 * @throws Error when the bytes hold no list.
 * @see RFC 5280 section 5.1.
 */
export function readRevokedSerials(bytes: Uint8Array): ReadonlySet<string> {
  const serials = new Set<string>();
  for (const list of listsIn(bytes)) {
    const certificateList = elementAt(list, 0, list.length);
    const tbsCertList = elementAt(list, certificateList.start, certificateList.end);
    if (certificateList.tag !== Tag.sequence || tbsCertList.tag !== Tag.sequence) throw malformedCrl();
    let isAfterTimes = false;
    for (const part of elementsOf(list, tbsCertList)) {
      if (part.tag === Tag.utcTime || part.tag === Tag.generalizedTime) isAfterTimes = true;
      else if (isAfterTimes && part.tag === Tag.sequence) addSerials(list, part, serials);
    }
    if (!isAfterTimes) throw malformedCrl();
  }
  return serials;
}

/**
 * A serial number in a form that can be compared: the hexadecimal digits of its encoding, without leading zeros.
 * @param hex Node writes a negative number with a minus sign, whereas a list holds its two's complement.
 */
export function serialOf(hex: string): string {
  if (!hex.startsWith("-")) return hex.toLowerCase().replace(/^0+(?=.)/, "");
  const value = -BigInt(`0x${hex.slice(1)}`);
  let bits = 8;
  while (BigInt.asIntN(bits, value) !== value) bits += 8;
  return BigInt.asUintN(bits, value).toString(16);
}

function addSerials(list: Uint8Array, revoked: Element, serials: Set<string>): void {
  for (const entry of elementsOf(list, revoked)) {
    const serial = elementAt(list, entry.start, entry.end);
    if (entry.tag !== Tag.sequence || serial.tag !== Tag.integer) throw malformedCrl();
    serials.add(serialOf(Buffer.from(list.subarray(serial.start, serial.end)).toString("hex")));
  }
}

function listsIn(bytes: Uint8Array): readonly Uint8Array[] {
  if (bytes[0] === Tag.sequence) return [bytes];
  const saved = readCredentialText(bytes);
  const blocks = saved.kind === "text" ? [...saved.text.matchAll(pemBlock)] : [];
  if (blocks.length === 0) throw malformedCrl();
  return blocks.map(([, , tbsCertList = ""]) => Buffer.from(tbsCertList, "base64"));
}

function malformedCrl(): Error {
  return new Error("x509: malformed crl");
}

/** An element of DER: its tag, and where its content lies. */
type Element = Readonly<{ tag: number; start: number; end: number }>;

function* elementsOf(bytes: Uint8Array, parent: Element): Generator<Element> {
  for (let at = parent.start; at < parent.end;) {
    const element = elementAt(bytes, at, parent.end);
    yield element;
    at = element.end;
  }
}

/** @throws when the element does not end before `limit`. */
function elementAt(bytes: Uint8Array, at: number, limit: number): Element {
  const [tag = 0, first = 0] = [bytes[at], bytes[at + 1]];
  // Up to 127 the length itself; above, the number of bytes that hold it.
  const lengthBytes = first < 0x80 ? 0 : first - 0x80;
  const start = at + 2 + lengthBytes;
  if (first === 0x80 || lengthBytes > 4 || start > limit) throw malformedCrl();
  let length = lengthBytes === 0 ? first : 0;
  for (let index = at + 2; index < start; index++) length = length * 256 + (bytes[index] ?? 0);
  if (start + length > limit) throw malformedCrl();
  return { tag, start, end: start + length };
}
