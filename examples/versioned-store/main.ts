import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { type Listener, text, VersionedStore } from "./versioned-store.ts";

function printer(name: string): Listener {
  return {
    event(event) {
      const before = event.previous === undefined ? "(none)" : text(event.previous.value);
      const after = event.kind === "put" ? text(event.entry.value) : "(none)";
      console.log(`${name}: revision ${event.revision} ${text(event.key)} ${before} -> ${after}`);
    },
    compacted: (oldest) => console.log(`${name}: the history starts at revision ${oldest}`),
  };
}

const directory = mkdtempSync(`${tmpdir()}/versioned-`);
const store = new VersionedStore(`${directory}/db`);

const cancel = store.watch("config/", undefined, printer("live"));
const first = await store.put("config/color", "red");
await store.put("other", "not watched");
const second = await store.put("config/color", "blue");
cancel();
await store.put("config/size", "large");
await store.delete("config/color");
console.log("now:", ...store.list("config/"));
console.log(`at revision ${first}:`, store.get("config/color", first));
await store.close();

const reopened = new VersionedStore(`${directory}/db`);
reopened.watch("config/", second, printer("replay"));
await reopened.compact(second);
reopened.watch("config/", first, printer("too late"));
await reopened.close();
rmSync(directory, { recursive: true });
