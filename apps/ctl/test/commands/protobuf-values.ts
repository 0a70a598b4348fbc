// Encodes protobuf values as the Kubernetes API server does.
export const varint = (value: number): number[] =>
  value < 128 ? [value] : [(value % 128) + 128, ...varint(value >>> 7)];

export function message(...fields: (readonly [number, number | string | Buffer])[]): Buffer {
  return Buffer.concat(
    fields.flatMap(([number, value]) =>
      typeof value === "number"
        ? [Buffer.from([...varint(number * 8), ...varint(value)])]
        : [Buffer.from([...varint(number * 8 + 2), ...varint(Buffer.byteLength(value))]), Buffer.from(value)],
    ),
  );
}

export function envelope(apiVersion: string, kind: string, object: Buffer): Buffer {
  return Buffer.concat([Buffer.from("k8s\0"), message([1, message([1, apiVersion], [2, kind])], [2, object])]);
}
