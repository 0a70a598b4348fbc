import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { openReplica } from "../src/index.js";
import { counter, loopbackMembers, temporaryDirectory } from "./support/real.js";

const fixture = (name: string): Buffer =>
  readFileSync(new URL(`../../transport/test/fixtures/${name}`, import.meta.url));
const tls = { cert: fixture("server.crt"), key: fixture("server.key"), ca: fixture("ca.crt") };

it("replicates over mutual TLS, and admits nobody without a certificate", async () => {
  const directory = temporaryDirectory();
  const { c = "", ...members } = await loopbackMembers("a", "b", "c");
  const open = (name: string, more: object) =>
    openReplica({
      directory: `${directory}/${name}`,
      name,
      members,
      machine: counter(),
      requestTimeoutMs: 60_000,
      ...more,
    });
  await using _a = await open("a", { tls });
  await using b = await open("b", { tls: () => tls });
  expect(await b.propose(5)).toBe(5);

  const joining = { members: { ...members, c }, requestTimeoutMs: 1000 };
  {
    await using plain = await open("c", joining);
    await expect(plain.propose(1)).rejects.toThrow(/cannot reach "a".*cannot reach "b"/);
  }
  // It is checked once when the replica opens, and then has no certificate to present.
  let calls = 0;
  {
    await using anonymous = await open("c", { ...joining, tls: () => (calls++ === 0 ? tls : { ca: tls.ca }) });
    await expect(anonymous.propose(1)).rejects.toThrow(/cannot reach "a".*cannot reach "b"/);
  }
  await using added = await open("c", { members: joining.members, tls });
  await b.addMember("c", c);
  expect(await added.propose(1)).toBe(6);
});

it("finds members that have moved to other addresses", async () => {
  const directory = temporaryDirectory();
  for (const total of [1, 2]) {
    const members = await loopbackMembers("a", "b");
    const open = (name: string) =>
      openReplica({ directory: `${directory}/${name}`, name, members, machine: counter(), requestTimeoutMs: 60_000 });
    await using _a = await open("a");
    await using b = await open("b");
    expect(await b.propose(1)).toBe(total);
  }
});
