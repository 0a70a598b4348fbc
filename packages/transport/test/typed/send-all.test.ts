import { expect, it } from "vitest";
import { sendAll } from "../../src/typed/send-all.js";
import { settle } from "../support/recorder.js";

const never = new AbortController().signal;

it("sends the objects of a web stream as they are", async () => {
  const sent: unknown[] = [];
  await sendAll(ReadableStream.from([{ a: 1 }, "text"]), never, (message) => sent.push(message) > 0);
  expect(sent).toEqual([{ a: 1 }, "text"]);
});

it("reports a failure to close an idle source after its last read, and not as an unhandled rejection", async () => {
  const reading = Promise.withResolvers<IteratorResult<number>>();
  const iterator = { next: () => reading.promise, return: () => Promise.reject(new Error("cannot close")) };
  const call = new AbortController();
  const sending = sendAll({ [Symbol.asyncIterator]: () => iterator }, call.signal, () => expect.unreachable());
  call.abort();
  await settle();
  reading.resolve({ value: 1 });
  await expect(sending).rejects.toThrow("cannot close");
});

it("lets the event loop run after each 256 messages of a source that never waits", async () => {
  const sent: number[] = [];
  const counted = settle().then(() => sent.length);
  await sendAll(Array(300).keys(), never, (message) => sent.push(message) > 0);
  expect([await counted, sent.length]).toEqual([256, 300]);
});

it.each([null, "text", {}])("refuses %j as a source", async (source) => {
  const sending = sendAll(source as never, never, () => true);
  await expect(sending).rejects.toThrow("a stream of messages must be an iterable or an async iterable");
});
