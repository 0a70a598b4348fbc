import { createClient, json, prefixed, text } from "@quorate/client";

await using client = createClient({ endpoints: process.env.ENDPOINTS ?? "http://127.0.0.1:2379" });
const accounts = client.keyspace({ key: prefixed("accounts/", text), value: json<number>() });
await accounts.put("ann", 100);

const left = await client.transact(async (view) => {
  const ann = (await view.get(accounts, "ann")) ?? 0;
  const bob = (await view.get(accounts, "bob")) ?? 0;
  if (ann < 30) throw new Error("not enough money"); // nothing is written
  view.put(accounts, "ann", ann - 30);
  view.put(accounts, "bob", bob + 30);
  return ann - 30;
});
console.log(left, (await accounts.get("bob"))?.value);
