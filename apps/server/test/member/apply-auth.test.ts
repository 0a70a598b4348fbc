import { Passwords } from "@quorate/auth";
import { AuthUserAddRequest } from "@quorate/proto";
import { encodeEntry, EntryField } from "@quorate/state-machine";
import { expect, it } from "vitest";
import { harnesses } from "../support/harnesses.js";

const mustStart = harnesses();

it("takes a password as etcd 3.4 wrote it into its log, and keeps only a hash of it, the same on every member", async () => {
  const kept: (string | undefined)[] = [];
  for (const seed of [1, 2]) {
    const harness = await mustStart({ seed });
    const request = AuthUserAddRequest.encode({ name: "old", password: "pw" });
    const serial = harness.member.api.ids.next();
    const entry = encodeEntry(EntryField.userAdd, request, { proposer: harness.member.api.ids.proposer, serial });
    const caller = { token: undefined, certificateName: undefined };
    harness.member.core.send({ kind: "propose", serial, caller, entry, trace: undefined });
    await harness.advance(100);
    kept.push(harness.member.state.auth.user("old")?.passwordHash);
  }
  expect(kept[0]).toBe(kept[1]);
  expect(await new Passwords().matches("pw", kept[0] ?? "")).toBe(true);
});
