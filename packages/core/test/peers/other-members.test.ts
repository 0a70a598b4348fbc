import { type MemberId, type PeerNetwork, RealClock } from "@quorate/common";
import { HashKVResponse } from "@quorate/proto";
import type { MemberState } from "@quorate/state-machine";
import { expect, it } from "vitest";
import { OtherMembers } from "../../src/peers/other-members.js";
import { PeerRequestKind } from "../../src/peers/peer-requests.js";

it("omits unreachable members, and those whose responses cannot be decoded", async () => {
  const [own, good, garbled, away] = [1n, 2n, 3n, 4n] as MemberId[];
  const list = () => [own, good, garbled, away].map((id) => ({ id, name: `m${id}` }));
  const state = { member: own, membership: { list, get: () => undefined } } as unknown as MemberState;
  const ask = async (member: MemberId): Promise<Uint8Array> => {
    if (member === away) throw new Error("away");
    return member === good ? HashKVResponse.encode({ hash: 7 }) : new Uint8Array([0xff, 0xff, 0xff]);
  };
  const others = new OtherMembers(state, { clock: new RealClock(), network: { ask } as unknown as PeerNetwork });
  const missed: unknown[] = [];
  const onFailure = (member: MemberId): unknown => missed.push(member);
  const responses = await others.requestAll(PeerRequestKind.hashKv, new Uint8Array(0), HashKVResponse, { onFailure });
  expect(responses).toMatchObject([{ member: good, response: { hash: 7 } }]);
  expect(missed.sort()).toEqual([garbled, away]);
});
