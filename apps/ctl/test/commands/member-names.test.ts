import { Member, MemberListResponse, MemberRemoveRequest } from "@quorate/proto";
import { describe, expect, it } from "vitest";
import { runFake } from "../fake-process-io.js";
import { header, responses } from "../fake-responses.js";

const members = ["m1", "m2", "db1", "", "twin", "twin"].map((name, at) =>
  Member.create({ name, ID: BigInt(0xa0 + at) }),
);
const answers = {
  ...responses,
  "/etcdserverpb.Cluster/MemberList": () => MemberListResponse.encode({ header, members }),
};

describe.each([
  ["member remove", "MemberRemove"],
  ["member promote", "MemberPromote"],
  ["member update --peer-urls=http://a:1", "MemberUpdate"],
  ["member repair", "Repair"],
  ["move-leader", "MoveLeader"],
])("%s", (line, method) => {
  /** The ID is the first field of each of these requests. */
  async function run(argument: string) {
    const { requests, ...result } = await runFake([...line.split(" "), argument], { answers });
    const sent = requests.filter(({ path }) => path.endsWith(`/${method}`));
    return { ...result, ids: sent.map(({ message }) => MemberRemoveRequest.decode(message).ID) };
  }

  it("takes a name", async () => expect((await run("m2")).ids).toEqual([0xa1n]));

  it("takes a hexadecimal name as an ID, as etcdctl does", async () =>
    expect((await run("db1")).ids).toEqual([0xdb1n]));

  it.each([
    ["m9", 'no member has the name or ID "m9"; the members are m1 (a0), m2 (a1), db1 (a2), not started (a3)'],
    ["twin", 'several members have the name or ID "twin"'],
    ["", "the member's name or ID is empty"],
  ])("refuses %j", async (argument, message) => {
    expect(await run(argument)).toMatchObject({ exitCode: 128, ids: [], stderr: expect.stringContaining(message) });
  });
});
