import type { KeyValue } from "@quorate/proto";

const defaultPrefix = "/registry/";
/** How the API server's protobuf and encrypted values begin. */
const envelopes = ["k8s\0", "k8s:enc:"];
/** How JSON and self-described CBOR begin, in which custom resources are stored. */
const documents = ["{", "\xd9\xd9\xf7"];
const objectFields = ["apiVersion", "kind", "metadata"];

/** Whether an API server seems to have written this key. Its prefix is configurable, so the value counts too. */
export function isKubernetesObject({ key, value }: KeyValue): boolean {
  if (startsWith(key, defaultPrefix) || envelopes.some((start) => startsWith(value, start))) return true;
  const bytes = Buffer.from(value.buffer, value.byteOffset, value.length);
  return documents.some((start) => startsWith(value, start)) && objectFields.every((name) => bytes.includes(name));
}

function startsWith(bytes: Uint8Array, text: string): boolean {
  return Buffer.from(text, "latin1").equals(bytes.subarray(0, text.length));
}
