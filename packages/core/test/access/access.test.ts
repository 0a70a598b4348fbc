import { Access as Permission, AuthStore, SimpleTokens } from "@quorate/auth";
import type { KeyRange } from "@quorate/mvcc";
import { SimulatedClock } from "@quorate/testkit";
import { describe, expect, it } from "vitest";
import { Access } from "../../src/access/access.js";
import { WatchAccess } from "../../src/access/watch-access.js";
import type { Caller } from "../../src/contract/core-link.js";

const key = (name: string): KeyRange => ({ kind: "key", key: Buffer.from(name) });
const certified = (certificateName: string, token?: string) => ({ certificateName, token }) as Caller;

/** Authentication is enabled, and ann may read the key "a". */
function build() {
  const auth = new AuthStore({ tokens: new SimpleTokens({}, { clock: new SimulatedClock() }) });
  for (const [user, role] of [
    ["root", "root"],
    ["ann", "reader"],
  ] as const) {
    auth.addUser(user, undefined);
    auth.addRole(role);
    auth.grantRole(user, role);
  }
  auth.grantPermission("reader", { access: Permission.read, range: key("a") });
  auth.enable();
  const access = new Access({ auth } as never, () => expect.unreachable());
  return { auth, access, watches: new WatchAccess({ auth, authSpans: undefined }, access) };
}

describe("a caller", () => {
  it("without a token is the user that its certificate names", () => {
    const { auth, access } = build();
    expect(access.identify(certified("ann"))).toEqual({ identity: { user: "ann", revision: auth.revision } });
  });

  it("with an invalid token is refused, even with root's certificate", () => {
    const { access } = build();
    expect(access.identify(certified("root", "forged.1"))).toEqual({ fault: { code: "auth/invalid-token" } });
  });
});

describe("a watcher", () => {
  const denied = "rpc error: code = PermissionDenied desc = etcdserver: permission denied";

  it("is created only for keys that its user may read", () => {
    const { watches } = build();
    expect(watches.authorizeWatcher(certified("ann"), key("a"))).toEqual({ user: "ann" });
    expect(watches.authorizeWatcher(certified("ann"), key("b"))).toEqual({ rejection: denied });
  });

  it("is checked again after a change of permissions, and ends if it has lost its own", () => {
    const { auth, watches } = build();
    const check = () => [watches.hasChanged(), watches.findRevocationReason(certified("ann"), "ann", key("a"))];
    expect(check()).toEqual([false, undefined]);
    auth.addRole("unrelated");
    expect(check()).toEqual([true, undefined]);
    auth.revokeRole("ann", "reader");
    expect(check()).toEqual([true, denied]);
  });
});
