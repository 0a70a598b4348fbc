// What the noisy client does. The flags are those of the Go program in tests/compat/go/bench.

export type Flags = Readonly<Record<string, string | number | boolean>>;

export type Scenario = Readonly<{
  id: string;
  /** Completes "the noisy client". */
  title: string;
  /** What the store holds beforehand. It is empty by default. */
  data?: Flags;
  noise?: Flags;
  security?: "passwords" | "certificates";
}>;

export const defaultKeys = 300_000;

/** All scenarios. Their data, and the amount that `large-puts` may write, grow with `keys`. */
export function scenariosFor(keys: number): Scenario[] {
  const scaled = (count: number): number => Math.ceil((count * keys) / defaultKeys);
  const data = { keys, value: 100, leased: true };
  const objects = scaled(10_000);
  const all = `${keys.toLocaleString("en")} keys`;
  const noise = (request: string, clients: number, more: Flags = {}): Flags => {
    return { request, clients, connections: Math.max(4, Math.ceil(clients / 100)), keys, total: 0, ...more };
  };
  return [
    { id: "quiet", title: "is absent" },
    { id: "puts", title: "keeps 2,000 puts in flight", noise: noise("put", 2000, { value: 256 }) },
    { id: "large-puts", title: "writes values of 1 MB", noise: noise("put", 64, { value: 1e6, total: scaled(1000) }) },
    // The one request may take longer than --seconds.
    { id: "delete", title: `deletes ${all}`, data, noise: noise("delete", 1, { total: 1, seconds: 120 }) },
    { id: "counts", title: `counts ${all}`, data, noise: noise("count", 64) },
    { id: "sorts", title: `sorts ${all}`, data, noise: noise("sort", 4) },
    { id: "lease-keys", title: `lists the ${all} of a lease`, data, noise: noise("lease-keys", 8) },
    { id: "watches", title: "starts 3,000 watches at revision 1", data, noise: noise("watch", 3000, { range: 100 }) },
    { id: "list-herd", title: "sends 2,000 lists at once", data, noise: noise("list", 2000, { range: 1000 }) },
    {
      id: "lists",
      title: `lists ${objects / 100} MB`,
      data: { keys: objects, value: 10_000 },
      noise: noise("list", 4, { keys: objects, range: objects }),
    },
    { id: "logins", title: "logs in for each request", security: "passwords", noise: noise("login", 64) },
    { id: "reconnects", title: "reconnects with mutual TLS", security: "certificates", noise: noise("connect", 500) },
  ];
}
