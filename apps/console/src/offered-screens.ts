import { useApp } from "./app.js";
import { rangeOfPrefix } from "./bytes/key-range.js";
import { usePolled } from "./components/polled.js";
import { firstPrefix, isPermitted, readableRanges } from "./member/permissions.js";
import { listLeases } from "./screens/leases/lease.js";

/** The names of the screens that the user can do something with. */
export function useOfferedScreens(): ReadonlySet<string> {
  const { session, connection, diagnostics } = useApp();
  const rights = session.rights.value;
  const { isRoot } = rights;
  // Whether the leases can be listed also depends on their keys, so only a request tells.
  const { value: mayListLeases } = usePolled(
    async (stop) => isRoot || (await listLeases(connection, stop)) !== "denied",
    { refetchOn: [rights] },
  );
  const isOffered = {
    cluster: true,
    keys: isRoot || rights.permissions.length > 0,
    watch: isPermitted(rights, "read", rangeOfPrefix(firstPrefix(rights))),
    leases: isRoot || mayListLeases === true,
    access: true,
    storage: isRoot || readableRanges(rights).length > 0,
    usage: isRoot && diagnostics.isAvailable.value,
    requests: isRoot && diagnostics.isAvailable.value,
  };
  return new Set(Object.entries(isOffered).flatMap(([name, offered]) => (offered ? [name] : [])));
}
