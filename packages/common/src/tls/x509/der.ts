import { isUtf8 } from "node:buffer";
import { withCode } from "../../coded-error.js";
import { type AsnType, fromBER } from "asn1js";

/** An ASN.1 element with its exact bytes, which the library's typed classes do not keep. */
export type Element = Readonly<{ tag: number; bytes: Buffer; content: Buffer; children: readonly Element[] }>;

export const tags = { boolean: 1, integer: 2, bits: 3, octets: 4, oid: 6, sequence: 0x30, set: 0x31 } as const;

/** @throws if the bytes do not begin with an ASN.1 element. */
export function decode(bytes: Uint8Array): { element: Element; node: AsnType } {
  const { offset, result } = fromBER(new Uint8Array(bytes));
  if (offset === -1) throw withCode("tls/malformed-certificate", new Error(result.error));
  return { element: elementOf(result), node: result };
}

function elementOf(node: AsnType): Element {
  const view = node.valueBeforeDecodeView;
  const bytes = Buffer.from(view.buffer, view.byteOffset, view.byteLength);
  const nested = node.idBlock.isConstructed ? (node.valueBlock as { value?: unknown }).value : [];
  return {
    tag: bytes[0] ?? 0,
    bytes,
    content: bytes.subarray(node.idBlock.blockLength + node.lenBlock.blockLength),
    children: Array.isArray(nested) ? nested.map(elementOf) : [],
  };
}

/** The tags of an element's children, in hexadecimal and each followed by a space, for comparison with a pattern. */
export function shapeOf({ children }: Element): string {
  return children.map(({ tag }) => `${tag.toString(16)} `).join("");
}

/** Whether an element is in DER. The library and OpenSSL also read the looser BER, and Go does not. */
export function isDer({ tag, bytes, content, children }: Element): boolean {
  const size = content.length;
  const headerBytes = size < 128 ? 2 : 2 + Math.ceil(size.toString(16).length / 2);
  const declared = size < 128 ? bytes[1] : bytes.readUIntBE(2, headerBytes - 2);
  if ((tag & 0x1f) === 0x1f || bytes.length !== headerBytes + size || declared !== size) return false;
  if ((tag & 0x20) !== 0) {
    const isFilled = children.reduce((sum, child) => sum + child.bytes.length, 0) === size;
    return (tag >= 0x40 || tag === tags.sequence || tag === tags.set) && isFilled && children.every(isDer);
  }
  const [first = 0] = content;
  switch (tag) {
    case tags.boolean:
      return size === 1 && (first === 0 || first === 0xff);
    case tags.integer:
      return isMinimalInteger(content);
    case tags.bits:
      return size === 1 ? first === 0 : size > 1 && first < 8 && ((content.at(-1) ?? 0) & ((1 << first) - 1)) === 0;
    case tags.oid:
      return (
        (content.at(-1) ?? 0x80) < 0x80 && content.every((byte, at) => byte !== 0x80 || (content[at - 1] ?? 0) >= 0x80)
      );
    default:
      return true;
  }
}

export function isMinimalInteger(content: Buffer): boolean {
  const [first, second] = content;
  if (first === undefined || second === undefined) return first !== undefined;
  return !(first === 0 && second < 0x80) && !(first === 0xff && second >= 0x80);
}

/** Whether this is an object identifier whose numbers fit into 31 bits, which Go requires of all but policies. */
export function isSmallOid(element: Element | undefined): boolean {
  if (element?.tag !== tags.oid) return false;
  let arc = 0;
  return element.content.every((byte) => {
    const value = arc * 128 + (byte & 0x7f);
    arc = byte < 0x80 ? 0 : value;
    return value < 2 ** 31;
  });
}

export const isAscii = (content: Buffer): boolean => content.every((byte) => byte < 0x80);

const stringTypes: Readonly<Record<number, (content: Buffer) => boolean>> = {
  12: isUtf8,
  18: (numeric) => /^[\d ]*$/.test(numeric.toString("latin1")),
  19: (printable) => /^[A-Za-z\d '()+,\-./:=?*&]*$/.test(printable.toString("latin1")),
  20: () => true, // T61String
  22: isAscii,
  30: (bmp) =>
    bmp.length % 2 === 0 &&
    !/[\ud800-\udfff\ufdd0-\ufdef\ufffe\uffff]/.test(Buffer.from(bmp).swap16().toString("utf16le")),
};

/** Whether Go can read a distinguished name. */
export function isValidName({ children }: Element): boolean {
  const isValidAttribute = ({ tag, children: [type, value] }: Element): boolean =>
    tag === tags.sequence && isSmallOid(type) && stringTypes[value?.tag ?? 0]?.(value?.content ?? Buffer.of()) === true;
  return children.every((part) => part.tag === tags.set && part.children.every(isValidAttribute));
}
