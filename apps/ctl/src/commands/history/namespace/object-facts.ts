// Reads from a stored Kubernetes object what decides when, and whether, it can be restored.
import { allBytesOf, type ByteString, bytesOf, type Field, numberOf, readFields } from "@quorate/proto/internal/values";
import { decode } from "cborg";
import { byteStringOf } from "../values/exact-text.js";
import { uncompressed } from "../values/value-text.js";

/** An object without which a controller deletes another one. */
export type Owner = { readonly uid: string; readonly kind: string; readonly name: string };

export type ObjectFacts = {
  readonly uid: string;
  readonly owners: readonly Owner[];
  /** Whether it has a deletion timestamp. */
  readonly isTerminating: boolean;
  /** What no two Services may share, such as "address 10.0.0.7" and "node port 30080". */
  readonly allocations: readonly string[];
};

/** The token controller deletes a Secret with these annotations if that ServiceAccount is missing. */
const [accountName, accountUid] = ["kubernetes.io/service-account.name", "kubernetes.io/service-account.uid"];

/** @returns undefined for a value that is encrypted or is no object. */
export async function readObjectFacts(stored: Uint8Array): Promise<ObjectFacts | undefined> {
  const value = await uncompressed(byteStringOf(stored));
  if (value.startsWith("k8s\0")) return protobufFacts(readFields(value.slice(4) as ByteString) ?? []);
  try {
    const isCbor = value.startsWith("\xd9\xd9\xf7");
    const options = { useMaps: true, allowIndefinite: true };
    return documentFacts(isCbor ? plain(decode(Buffer.from(value.slice(3), "latin1"), options)) : JSON.parse(value));
  } catch {
    return undefined; // It is neither JSON nor CBOR, or lacks the structure of an object.
  }
}

const textOf = (fields: readonly Field[], number: number): string => bytesOf(fields, number) ?? "";
const messageOf = (fields: readonly Field[], number: number) => readFields(textOf(fields, number) as ByteString) ?? [];
const messagesOf = (fields: readonly Field[], number: number) =>
  allBytesOf(fields, number).map((bytes) => readFields(bytes) ?? []);

/** The numbers are those of runtime.Unknown, ObjectMeta, OwnerReference, ServiceSpec and ServicePort. */
function protobufFacts(envelope: readonly Field[]): ObjectFacts {
  const object = messageOf(envelope, 2);
  const metadata = messageOf(object, 1);
  const spec = textOf(messageOf(envelope, 1), 2) === "Service" ? messageOf(object, 2) : [];
  const annotations = messagesOf(metadata, 12).map((entry) => [textOf(entry, 1), textOf(entry, 2)]);
  const owners = messagesOf(metadata, 13).map((one) => ({
    kind: textOf(one, 1),
    name: textOf(one, 3),
    uid: textOf(one, 4),
  }));
  return factsOf(
    {
      uid: textOf(metadata, 5),
      deletionTimestamp: bytesOf(metadata, 9),
      annotations: Object.fromEntries(annotations),
      ownerReferences: owners,
    },
    {
      clusterIPs: allBytesOf(spec, 18),
      ports: messagesOf(spec, 1).map((port) => ({ nodePort: numberOf(port, 5) })),
      healthCheckNodePort: numberOf(spec, 12),
    },
  );
}

type Metadata = {
  readonly uid?: string;
  readonly deletionTimestamp?: string | null | undefined;
  readonly annotations?: Readonly<Record<string, string>>;
  readonly ownerReferences?: readonly Owner[];
};
type ServiceSpec = {
  readonly clusterIPs?: readonly string[];
  readonly ports?: readonly { readonly nodePort?: unknown }[];
  readonly healthCheckNodePort?: unknown;
};

function documentFacts(document: unknown): ObjectFacts {
  const { apiVersion, kind, metadata, spec } = document as Record<string, unknown>;
  return factsOf(metadata as Metadata, apiVersion === "v1" && kind === "Service" ? (spec as ServiceSpec) : {});
}

function factsOf(metadata: Metadata, { clusterIPs = [], ports = [], healthCheckNodePort }: ServiceSpec): ObjectFacts {
  const { [accountName]: name, [accountUid]: uid = "" } = metadata.annotations ?? {};
  const account = name === undefined ? [] : [{ kind: "ServiceAccount", name, uid }];
  const nodePorts = [...ports.map(({ nodePort }) => nodePort), healthCheckNodePort].filter(Boolean);
  // A substring would keep the whole value in memory, and the clone does not.
  return structuredClone({
    uid: metadata.uid ?? "",
    owners: [...(metadata.ownerReferences ?? []), ...account].map(({ kind, name, uid }) => ({
      kind: `${kind}`,
      name,
      uid,
    })),
    isTerminating: typeof metadata.deletionTimestamp === "string",
    allocations: [
      ...clusterIPs.filter((address) => address !== "None").map((address) => `address ${address}`),
      ...nodePorts.map((port) => `node port ${port}`),
    ],
  });
}

/** Kubernetes stores the text of CBOR as byte strings, also in the keys of maps. */
function plain(item: unknown): unknown {
  if (item instanceof Uint8Array) return byteStringOf(item);
  if (item instanceof Map) return Object.fromEntries([...item].map(([key, value]) => [plain(key), plain(value)]));
  return Array.isArray(item) ? item.map(plain) : item;
}
