import { openLog } from "@quorate/wal";

const log = await openLog("data/orders");
const index = await log.append("order 1"); // resolves once it is on disk
await log.append(["order 2", "order 3"]); // both or neither
await log.saveSnapshot(index, "1 order"); // the entries up to this index may now be deleted
console.log(`snapshot: ${log.snapshot?.data}`);
for (const entry of log.entries()) console.log(entry.index, entry.data.toString());
await log.close();
