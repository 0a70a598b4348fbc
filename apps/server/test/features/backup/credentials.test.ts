import { ArchiveWriter } from "@quorate/backup";
import { InternalRaftRequest } from "@quorate/proto";
import type { Entry } from "@quorate/raft";
import { withoutCredentials } from "@quorate/state-machine";
import { expect, it, vi } from "vitest";
import { type Ask, guard, logIn } from "../../support/guarded.js";
import { backedUpCluster } from "./backed-up-cluster.js";

it("an archive holds no token, and is continued after it ended with a login", async () => {
  const { harness, target, pass, stop } = await backedUpCluster({ members: 1 });
  const ask: Ask = async (...call) => harness.must(await harness.led(), ...call);
  await guard(ask);
  const [nonce = ""] = (await logIn(ask, "root")).metadata?.get("token")?.split(".") ?? [];
  await pass(3000);
  const archived = vi.mocked(ArchiveWriter.prototype.append).mock.calls.flatMap(([{ entries }]) => entries);
  expect(InternalRaftRequest.decode((archived.at(-1) as Entry).data).authenticate?.name).toBe("root");
  expect(archived.filter(({ data }) => Buffer.from(data).includes(nonce))).toEqual([]);

  await stop(...harness.founders);
  await harness.start(...harness.founders);
  await ask("KV/Put", { key: "k" }, await logIn(ask, "root"));
  await pass(4000);
  expect(await target.ranges()).toEqual([[[1, 2]]]);
});

it.each(["authUserAdd", "authUserChangePassword"] as const)(
  "a password of etcd 3.4's %s is archived as its hash",
  (field) => {
    const header = { ID: 5n, username: "root", authRevision: 3n };
    const archive = (hashedPassword: string) => {
      const data = InternalRaftRequest.encode({ header, [field]: { name: "ann", password: "secret", hashedPassword } });
      return InternalRaftRequest.decode(withoutCredentials({ kind: "normal", index: 9, term: 2, data } as Entry).data);
    };
    expect(archive("aGFzaA==")).toMatchObject({
      header,
      [field]: { name: "ann", password: "", hashedPassword: "aGFzaA==" },
    });
    const { password, hashedPassword = "" } = archive("")[field] ?? {};
    expect([password, atob(hashedPassword)]).toEqual(["", expect.stringMatching(/^\$2.\$10\$.{53}$/)]);
  },
);
