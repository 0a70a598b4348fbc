import { openKeyValueStore } from "@quorate/mvcc";

const store = openKeyValueStore("data/fruit.db");
const revision = await store.put("fruit/apple", "green"); // resolves once it is on disk
await store.transaction((txn) => {
  txn.put("fruit/apple", "red");
  txn.put("fruit/pear", "yellow");
});
console.log(store.get("fruit/apple"), "was", store.get("fruit/apple", { revision }));
for (const { key, value } of store.list("fruit/")) console.log(key, value);
await store.close();
