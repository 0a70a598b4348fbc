import type { MemberId } from "@quorate/common";
import { expect, it } from "vitest";
import { ClusterHarness } from "../support/cluster-harness.js";
import { responseOf } from "../support/method-codec.js";

it("logs in although the leader is lost meanwhile, once there is another", async () => {
  const harness = await ClusterHarness.started();
  const leader = await harness.led();
  await harness.must(leader, "Auth/UserAdd", { name: "root", password: "r" });
  await harness.must(leader, "Auth/UserGrantRole", { user: "root", role: "root" });
  await harness.must(leader, "Auth/AuthEnable", {});
  await harness.level();
  const follower = harness.founders.find((id) => id !== leader) as MemberId;
  harness.cluster.crash(leader, "process");
  const login = harness.begin(follower, "Auth/Authenticate", { name: "root", password: "r" });
  await harness.cluster.until(() => login.isOver);
  expect(responseOf("Auth/Authenticate", login)).toMatchObject({ ok: { token: expect.stringMatching(/./) } });
  await harness.dispose();
});
