import { generateKeyPairSync } from "node:crypto";
import type { CallOptions } from "@quorate/api/test/fake-call";
import { JwtTokens } from "@quorate/auth";
import { Code, Metadata } from "@quorate/transport";
import { describe, expect, it } from "vitest";
import { guard, logIn, READ, withToken } from "../support/guarded.js";
import type { HarnessOptions } from "../support/harness.js";
import { harnesses } from "../support/harnesses.js";
import { decodeResponse, encodeRequest, pathOf } from "../support/method-codec.js";

const mustStart = harnesses();
const ann = [{ name: "ann", rights: [{ permType: READ, key: "k" }] }];
const tokenTtlMs = 300_000;

function fromGo({ metadata }: CallOptions = {}): CallOptions {
  const fields = { "client-api-version": "3.7", "user-agent": "grpc-go/1.83.2" };
  return { metadata: new Metadata([...(metadata?.wireFields ?? []), ...Object.entries(fields)]) };
}

async function start(given: HarnessOptions = {}) {
  const harness = await mustStart(given);
  const watch = async (options: CallOptions, firstKey = "k", progressNotify = false) => {
    const stream = harness.stream(pathOf("Watch/Watch"), undefined, options);
    const responses = () => stream.take().map((message) => decodeResponse("Watch/Watch", message));
    const create = async (key = "k") => {
      const value = { key, progressNotify };
      stream.receive(encodeRequest("Watch/Watch", { requestUnion: { kind: "createRequest", value } }));
      await harness.advance(10);
      return responses();
    };
    return { stream, responses, create, first: await create(firstKey) };
  };
  return { harness, must: harness.must.bind(harness), watch };
}

describe("a watch stream of the Go client", () => {
  it("ends with Unavailable when authentication is enabled, before any later event", async () => {
    const { must, watch } = await start();
    const { stream, responses } = await watch(fromGo(), "k", true);
    const plain = await watch(fromGo());
    await guard(must, ann);
    await must("KV/Put", { key: "k" }, await logIn(must, "root"));
    // Without the progress notification, the client would resume with the event before its watch.
    const notified = [Code.Unavailable, [{ canceled: false, events: [] }]];
    expect([stream.status?.code, responses()]).toMatchObject(notified);
    expect([plain.stream.status?.code, plain.responses()]).toMatchObject(notified);
  });

  it("keeps its watchers when it adds one with an expired token, like that of any client", async () => {
    const { harness, must, watch } = await start();
    await guard(must, ann);
    const token = await logIn(must, "ann");
    const clients = [await watch(fromGo(token)), await watch(token)];
    await harness.advance(tokenTtlMs);
    for (const { create } of clients) {
      expect(await create()).toMatchObject([{ cancelReason: expect.stringContaining("invalid auth token") }]);
    }
    await must("KV/Put", { key: "k" }, await logIn(must, "root"));
    for (const { responses } of clients) expect(responses()).toMatchObject([{ events: [{}] }]);
  });

  it("keeps its user's permitted watchers when authentication is disabled and enabled again", async () => {
    const { must, watch } = await start();
    await guard(must, ann);
    const { create, responses } = await watch(fromGo(await logIn(must, "ann")));
    await must("Auth/AuthDisable", {}, await logIn(must, "root"));
    for (const key of ["k", "forbidden"]) await create(key);
    await must("Auth/AuthEnable", {});
    expect(responses()).toMatchObject([{ watchId: 2n, cancelReason: expect.stringContaining("permission denied") }]);
    await must("KV/Put", { key: "k" }, await logIn(must, "root"));
    expect(responses()).toMatchObject([{ events: [{}] }, { events: [{}] }]);
  });

  it("is then first told its progress, unless it has had an event of the latest revision", async () => {
    const { must, watch } = await start();
    const [quiet, current] = [await watch(fromGo()), await watch(fromGo(), "c")];
    for (const key of ["k", "b", "c"]) await must("KV/Put", { key });
    await must("KV/Compact", { revision: 4n });
    await guard(must, ann);
    const progress = { watchId: 0n, header: { revision: 4n }, canceled: false, events: [] };
    expect(quiet.responses()).toMatchObject([{ events: [{}] }, progress]);
    expect(current.responses()).toMatchObject([{ events: [{}] }]);
  });

  it("is then told its progress by a proxy, whose own watches get that before they are canceled", async () => {
    const { must, watch } = await start();
    const [proxy, plain] = [await watch({}, "k", true), await watch({})];
    await guard(must, ann);
    expect(proxy.responses()).toMatchObject([{ canceled: false, events: [] }, { canceled: true }]);
    expect(plain.responses()).toMatchObject([{ canceled: true }]);
  });

  it("is not ended if another login would not help", async () => {
    const { must, watch } = await start();
    await guard(must, ann);
    for (const credentials of [{}, withToken("made-up"), await logIn(must, "ann")]) {
      const { stream, create } = await watch(fromGo(credentials));
      expect([await create("forbidden"), stream.isOver]).toMatchObject([[{ canceled: true }], false]);
    }
  });

  it("is not ended after its password has changed", async () => {
    const { must, watch } = await start();
    await guard(must, ann);
    const { stream, create } = await watch(fromGo(await logIn(must, "ann")), "forbidden");
    await must("Auth/UserChangePassword", { name: "ann", password: "new" }, await logIn(must, "root"));
    expect([await create(), stream.isOver]).toMatchObject([[{ canceled: true }], false]);
  });

  it("is not ended by a member that only verifies tokens", async () => {
    let nowMs = 0;
    const ports = { clock: { wallMs: () => nowMs } };
    const pair = generateKeyPairSync("ed25519");
    const privateKey = Buffer.from(pair.privateKey.export({ type: "pkcs8", format: "pem" }));
    const publicKey = Buffer.from(pair.publicKey.export({ type: "spki", format: "pem" }));
    const { harness, must, watch } = await start({ tokens: new JwtTokens({ method: "EdDSA" }, { publicKey }, ports) });
    await guard(must, ann);
    const issuer = new JwtTokens({ method: "EdDSA" }, { privateKey }, ports);
    const token = issuer.issue({ user: "ann", revision: harness.member.state.auth.revision });
    const { stream, first, create } = await watch(fromGo(withToken(token)), "forbidden");
    expect(first).toMatchObject([{ cancelReason: expect.stringContaining("permission denied") }]);
    nowMs += tokenTtlMs;
    expect([await create(), stream.isOver]).toMatchObject([[{ canceled: true }], false]);
  });

  it("is ended once for a JWT that was outdated before it arrived", async () => {
    const tokens = new JwtTokens(
      { method: "HS256" },
      { privateKey: Buffer.from("secret") },
      { clock: { wallMs: () => 0 } },
    );
    const { must, watch } = await start({ tokens });
    await guard(must, ann);
    const token = fromGo(await logIn(must, "ann"));
    await must("Auth/RoleAdd", { name: "new" }, await logIn(must, "root"));
    expect((await watch(token)).stream.status?.code).toBe(Code.Unavailable);
    expect((await watch(token)).first).toMatchObject([{ canceled: true }]);
  });
});
