import { ClientError, type PersistentStreamHooks } from "@quorate/client";
import { LeaseKeepAliveRequest, LeaseKeepAliveResponse } from "@quorate/proto";
import { SimulatedClock } from "@quorate/testkit";
import { describe, expect, it } from "vitest";
import { SharedRenewals } from "../../src/proxy/lease/shared-renewals.js";

/** A stream on which the test is the member. */
class Member {
  hooks: PersistentStreamHooks | undefined;
  isOpen = false;
  restarts = 0;
  asked: bigint[] = [];

  readonly open = (hooks: PersistentStreamHooks) => {
    this.hooks = hooks;
    return this;
  };

  start(): void {
    this.isOpen = true;
    this.hooks?.onOpen();
  }

  stop(): void {
    this.isOpen = false;
  }

  send(message: Uint8Array): void {
    this.asked.push(LeaseKeepAliveRequest.decode(message).ID);
  }

  markHealthy(): void {}

  restart(why: ClientError): void {
    this.restarts += 1;
    this.hooks?.onBroken(why, false);
    this.hooks?.onOpen();
  }

  respond(ID: bigint): void {
    this.hooks?.onMessage(LeaseKeepAliveResponse.encode({ ID, TTL: 10n }));
  }
}

function setUp() {
  const member = new Member();
  const clock = new SimulatedClock();
  const renewals = new SharedRenewals({ clock, open: member.open });
  const client = () => {
    const heard: string[] = [];
    const respond = (message: Uint8Array) => void heard.push(`${LeaseKeepAliveResponse.decode(message).ID}`);
    return { heard, respond, fail: ({ message }: { message: string }) => void heard.push(message) };
  };
  return { member, clock, renewals, client };
}

describe("SharedRenewals", () => {
  it("has one renewal of a lease on its way, and one more for all who ask meanwhile", () => {
    const { member, renewals, client } = setUp();
    const clients = [client(), client(), client()];
    for (const one of clients) renewals.renew(7n, one);
    expect(member.asked).toEqual([7n]);
    member.respond(7n);
    expect(clients.map(({ heard }) => heard)).toEqual([["7"], [], []]);
    expect(member.asked).toEqual([7n, 7n]);
    member.respond(7n);
    expect(clients.map(({ heard }) => heard)).toEqual([["7"], ["7"], ["7"]]);
    expect(member.asked).toEqual([7n, 7n]);
  });

  it("asks another member when one is silent, and gives up in time", async () => {
    const { member, clock, renewals, client } = setUp();
    const one = client();
    renewals.renew(7n, one);
    await clock.advance(2_000);
    expect([member.restarts, member.asked]).toEqual([1, [7n, 7n]]);
    await clock.advance(6_000);
    expect(one.heard).toEqual(["a renewal was not answered"]);
  });

  it("passes on at once that there is no leader", () => {
    const { member, renewals, client } = setUp();
    const one = client();
    renewals.renew(7n, one);
    const noLeader = { code: "etcd/no-leader", message: "etcdserver: no leader", status: 14 } as const;
    member.hooks?.onBroken(new ClientError(noLeader), false);
    expect(one.heard).toEqual(["etcdserver: no leader"]);
  });
});
