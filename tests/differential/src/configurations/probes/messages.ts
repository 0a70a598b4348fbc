import { DataGenerator } from "@quorate/tests-data";
import { createWatch, type Call, type Protocol } from "../clients/calls.js";
import { exchange, type Subject } from "../subject.js";

const data = new DataGenerator("messages").bytes(2_200_000);
/** gRPC accepts this much beyond `--max-request-bytes`. */
const grpcOverheadBytes = 524_288;

/** Puts on both sides of the two limits on a request's size. */
export async function probeLargestMessage(subject: Subject): Promise<void> {
  const { requestBytesMax } = subject.setup;
  // A put of this key is 7 bytes larger than its value. The first limit also counts a request ID, whose size varies.
  const key = Buffer.from("k");
  const sizes = [-32, 0, grpcOverheadBytes, grpcOverheadBytes + 1].map((offset) => requestBytesMax + offset);
  for (const protocol of ["grpc", "http1", "http2"] as const) {
    for (const size of sizes) {
      const outcome = await subject.call("Put", { key, value: data.subarray(0, size - 7) }, { protocol });
      subject.observe(`put of ${size} bytes over ${protocol}`, outcome);
    }
  }
  const watch = subject.open("Watch");
  subject.observe("oversized message on a stream", await exchange(watch, createWatch({ key: data })));
  watch.close();
}

/** Whether each HTTP chunk, line or WebSocket message of a watch is one JSON value, under concurrent and very large changes. */
export async function probeBoundaries(subject: Subject): Promise<void> {
  const range = { key: Buffer.from("chunk/"), rangeEnd: Buffer.from("chunk0") };
  const watches = new Map<Protocol, Call>();
  for (const protocol of ["http1", "http2", "websocket"] as const) {
    const watch = subject.open("Watch", { protocol });
    await exchange(watch, createWatch({ ...range, prevKv: true }));
    watches.set(protocol, watch);
  }
  const large = subject.setup.requestBytesMax - 1000;
  const sizes = [...Array.from({ length: 12 }, (_, index) => 2 ** index), large, large, large];
  await Promise.all(
    sizes.map((size, index) =>
      subject.must("Put", { key: Buffer.from(`chunk/${index}`), value: data.subarray(0, size) }),
    ),
  );
  await subject.must("DeleteRange", range);
  for (const [protocol, watch] of watches) {
    subject.observe(`message boundaries over ${protocol}`, await countEvents(watch, 2 * sizes.length));
    watch.close();
  }
}

async function countEvents({ inbox }: Call, expected: number): Promise<string> {
  let events = 0;
  while (events < expected) {
    const text = await inbox.next();
    try {
      events += JSON.parse(text).result.events.length;
    } catch {
      return text.startsWith("end:") ? text : "not one message";
    }
  }
  return `${events} events in whole messages`;
}
