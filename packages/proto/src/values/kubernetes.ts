import type { ByteString } from "./byte-string.js";
import { allBytesOf, bytesOf, type Field, numberOf, readFields } from "./protobuf.js";

/** The fields of a Kubernetes object that can be decoded without its schema, because all kinds encode them alike. */
export type KubernetesObject = Readonly<{
  apiVersion: ByteString;
  kind: ByteString;
  name: ByteString;
  namespace: ByteString;
  uid: ByteString;
  createdSeconds: number | undefined;
  labels: readonly (readonly [ByteString, ByteString])[];
  annotations: readonly (readonly [ByteString, ByteString])[];
  /** The size of the object in bytes, without its envelope. */
  size: number;
}>;

const magic = "k8s\0";
const empty = "" as ByteString;

/**
 * Decodes a value in the protobuf format of the Kubernetes API server. Returns undefined for any other value.
 * @see k8s.io/apimachinery: runtime.Unknown around the object, then meta/v1.ObjectMeta as its first field.
 */
export function readKubernetes(value: ByteString): KubernetesObject | undefined {
  if (!value.startsWith(magic)) return undefined;
  // `unknown` holds the fields of the envelope, runtime.Unknown: 1 is the type, and 2 is the encoded object.
  const unknown = readFields(value.slice(magic.length) as ByteString);
  const type = readFields(bytesOf(unknown ?? [], 1) ?? empty);
  const raw = bytesOf(unknown ?? [], 2);
  if (unknown === undefined || type === undefined || raw === undefined) return undefined;
  const fields = readFields(raw) ?? [];
  const meta = readFields(bytesOf(fields, 1) ?? empty) ?? [];
  const text = (number: number): ByteString => bytesOf(meta, number) ?? empty;
  const created = numberOf(readFields(text(8)) ?? [], 1);
  return {
    apiVersion: bytesOf(type, 1) ?? empty,
    kind: bytesOf(type, 2) ?? empty,
    name: text(1),
    namespace: text(3),
    uid: text(5),
    createdSeconds: created === undefined ? undefined : Number(created),
    labels: pairsOf(meta, 11),
    annotations: pairsOf(meta, 12),
    size: raw.length,
  };
}

function pairsOf(meta: readonly Field[], number: number): readonly (readonly [ByteString, ByteString])[] {
  return allBytesOf(meta, number).map((entry) => {
    const fields = readFields(entry) ?? [];
    return [bytesOf(fields, 1) ?? empty, bytesOf(fields, 2) ?? empty] as const;
  });
}
