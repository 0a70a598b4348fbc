import type { KeyValue } from "@quorate/proto";

const defaultPrefix = "/registry/";
/** The prefixes of the Kubernetes API server's protobuf and encrypted values. */
const envelopes = ["k8s\0", "k8s:enc:"];
/** The first bytes of JSON and of self-described CBOR, the formats of custom resources. */
const documents = ["{", "\xd9\xd9\xf7"];
const objectFields = ["apiVersion", "kind", "metadata"];

/**
 * Whether a Kubernetes API server seems to have written this key. The key prefix is configurable, so the value is
 * checked too.
 */
export function isKubernetesObject({ key, value }: KeyValue): boolean {
  if (startsWith(key, defaultPrefix) || envelopes.some((start) => startsWith(value, start))) return true;
  const bytes = Buffer.from(value.buffer, value.byteOffset, value.length);
  return documents.some((start) => startsWith(value, start)) && objectFields.every((name) => bytes.includes(name));
}

function startsWith(bytes: Uint8Array, text: string): boolean {
  return Buffer.from(text, "latin1").equals(bytes.subarray(0, text.length));
}
