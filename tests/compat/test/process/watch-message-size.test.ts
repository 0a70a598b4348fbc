import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { connect } from "node:http2";
import { createInterface } from "node:readline";
import { Readable } from "node:stream";
import { createClient, prefix } from "@quorate/client";
import { WatchCreateRequest, WatchRequest, WatchResponse } from "@quorate/proto";
import { MemberProcess } from "@quorate/tests-harness";
import { expect, it, onTestFinished } from "vitest";
import { FrontProgram } from "./front-program.js";

type Message = { bytes: number; revisions: number[] };

async function* readGrpc(stream: Readable): AsyncGenerator<Message> {
  const read = async (bytes: number): Promise<Buffer> => {
    for (; ; await once(stream, "readable")) {
      const chunk = stream.read(bytes);
      if (chunk !== null) return chunk;
    }
  };
  stream.on("readable", () => {}); // Otherwise each new listener is notified of the same incomplete message.
  for (;;) {
    const bytes = (await read(5)).readUInt32BE(1);
    const { events } = WatchResponse.decode(await read(bytes));
    yield { bytes, revisions: events.map(({ kv }) => Number(kv?.modRevision)) };
  }
}

function watchGrpc(url: string, options: Partial<WatchCreateRequest> = {}): AsyncGenerator<Message> {
  const session = connect(url).on("error", () => {});
  onTestFinished(() => session.destroy());
  const headers = { ":method": "POST", ":path": "/etcdserverpb.Watch/Watch", "content-type": "application/grpc" };
  const stream = session.request(headers).on("error", () => {});
  const value = WatchCreateRequest.create({
    key: Buffer.from("k"),
    rangeEnd: Buffer.from("l"),
    prevKv: true,
    ...options,
  });
  const request = WatchRequest.encode({ requestUnion: { kind: "createRequest", value } });
  stream.write(Buffer.concat([Buffer.of(0, 0, 0, 0, request.length), request]));
  return readGrpc(stream);
}

async function* watchJson(url: string): AsyncGenerator<Message> {
  const request = { create_request: { key: btoa("k"), range_end: btoa("l"), prev_kv: true, start_revision: 2 } };
  const { body } = await fetch(`${url}/v3/watch`, { method: "POST", body: JSON.stringify(request) });
  const lines = createInterface(Readable.from(body ?? []).on("error", () => {})).on("error", () => {});
  for await (const line of lines) {
    const events: { kv: { mod_revision: string } }[] = JSON.parse(line).result.events ?? [];
    yield { bytes: line.length, revisions: events.map(({ kv }) => Number(kv.mod_revision)) };
  }
}

it("sends paused and resumed watchers more than 4 MiB only for a single revision, on every route", async () => {
  await using member = await MemberProcess.launch({ flags: ["--max-request-bytes=10000000"] });
  const url = member.clientUrl;
  await using proxy = await FrontProgram.launch("grpc-proxy", `--endpoints=${url}`);
  await using gateway = await FrontProgram.launch("gateway", `--endpoints=${url}`);
  await using client = createClient({ endpoints: url });
  const paused = [url, `http://${proxy.address}`, `http://${gateway.address}`].map((one) => watchGrpc(one));
  for (const watch of paused) await watch.next();

  const written: number[] = [];
  for (let revision = 2; revision <= 30; revision++) {
    if (revision === 22) await client.text.delete(prefix("k"));
    else await client.bytes.put(Buffer.from(`k${revision % 10}`), randomBytes(500_000));
    written.push(...new Array(revision === 22 ? 10 : 1).fill(revision));
  }
  const findOversized = async (watch: AsyncGenerator<Message>): Promise<number[][]> => {
    const messages: Message[] = [];
    for await (const message of watch) {
      messages.push(message);
      if (message.revisions.includes(30)) break;
    }
    expect(messages.flatMap(({ revisions }) => revisions)).toEqual(written);
    return messages.filter(({ bytes }) => bytes > 4 * 2 ** 20).map(({ revisions }) => revisions);
  };
  for (const watch of [...paused, watchGrpc(url, { startRevision: 2n }), watchJson(url)]) {
    expect(await findOversized(watch)).toEqual([new Array(10).fill(22)]);
  }
  expect(await findOversized(watchGrpc(url, { startRevision: 2n, fragment: true }))).toEqual([]);
});
