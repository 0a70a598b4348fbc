import { FakeUnary } from "@quorate/api/test/fake-call";
import { PutRequest, PutResponse, RangeRequest, RangeResponse, ResponseHeader } from "@quorate/proto";
import { describe, expect, it } from "vitest";
import type { CallForwarder } from "../../src/proxy/calls/call-forwarder.js";
import { RangeCalls } from "../../src/proxy/calls/range-calls.js";
import type { MemberPool } from "../../src/proxy/members/member-pool.js";
import { LatestHeader } from "../../src/proxy/members/latest-header.js";

const header = (revision: bigint) => ResponseHeader.create({ revision });

/** A serializable read through a proxy whose clients have seen revision 5, of two members that are at these revisions in turn. */
async function read(isOrdered: boolean, ...revisions: bigint[]) {
  const latestHeader = new LatestHeader();
  latestHeader.record(header(5n));
  let asked = 0;
  const forward = async () => RangeResponse.encode({ header: header(revisions[asked++] ?? 0n) });
  const members = { latestHeader, client: { endpoints: () => ["one", "two"] } } as unknown as MemberPool;
  const ranges = new RangeCalls({ isOrdered }, { forwarder: { forward } as unknown as CallForwarder, members });
  const request = RangeRequest.encode({ key: Buffer.from("a"), serializable: true });
  const response = await ranges.range(new FakeUnary("/etcdserverpb.KV/Range"), request).then(
    (bytes) => RangeResponse.decode(bytes).header?.revision,
    (error: Error) => error.message,
  );
  return { asked, answer: response };
}

describe("RangeCalls", () => {
  it("forgets the cached range that a write has changed, and keeps the others until a restore", async () => {
    let revision = 5n;
    const respond = async (path: string) =>
      path.endsWith("Put")
        ? PutResponse.encode({ header: header(++revision) })
        : RangeResponse.encode({ header: header(revision) });
    const forwarder = { forward: ({ path }: FakeUnary) => respond(path) } as unknown as CallForwarder;
    const members = {
      latestHeader: new LatestHeader(),
      call: respond,
      client: { endpoints: () => ["one"] },
      connectionCount: 1,
    } as unknown as MemberPool;
    const ranges = new RangeCalls({ isOrdered: false }, { forwarder, members });
    const readAt = async (key: string) => {
      const request = RangeRequest.encode({ key: Buffer.from(key), serializable: true });
      return RangeResponse.decode(await ranges.range(new FakeUnary("/etcdserverpb.KV/Range"), request)).header
        ?.revision;
    };
    expect([await readAt("a"), await readAt("b")]).toEqual([5n, 5n]);
    await ranges.write(new FakeUnary("/etcdserverpb.KV/Put"), PutRequest.encode({ key: Buffer.from("a") }));
    expect([await readAt("b"), await readAt("a")]).toEqual([5n, 6n]);
    // A restore sets the revision back, and the proxy has to connect again.
    revision = 3n;
    members.connectionCount += 1;
    expect([await readAt("b"), await readAt("a")]).toEqual([3n, 3n]);
  });

  it("takes what a member has, unless reads have to be in order", async () => {
    expect(await read(false, 3n, 5n)).toEqual({ asked: 1, answer: 3n });
  });

  it("asks until a member has what clients have seen, when reads have to be in order", async () => {
    expect(await read(true, 3n, 4n, 6n)).toEqual({ asked: 3, answer: 6n });
  });

  it("gives up when each member was behind twice", async () => {
    const response = "etcdclient: no cluster members have a revision higher than the previously received revision";
    expect(await read(true, 3n, 3n, 4n, 4n, 5n)).toEqual({ asked: 4, answer: response });
  });
});
