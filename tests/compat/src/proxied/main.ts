// Replays recorded cases through a `grpc-proxy` in front of the member. Arguments: beginnings of names, as "api/kv/"; a selection when absent.
import { fileURLToPath } from "node:url";
import { check } from "@quorate/tests-harness";
import { parseApiCase } from "../api/api-case.js";
import { withDividedHistory } from "../api/divided-history.js";
import { productSchema } from "../api/product-schema.js";
import { replayApiCase } from "../api/replay.js";
import { listCases, readCase } from "../pending.js";

const testdata = fileURLToPath(new URL("../../testdata", import.meta.url));
const binary = fileURLToPath(new URL("../../../../scripts/ci/proxied-member.mjs", import.meta.url));

/** Where a proxy does more than to pass on: watches, renewals, keys in transactions, streams, who somebody is. */
const selection = ["api/watch/", "api/lease/keepalive", "api/lock/basics", "api/kv/txn_nested", "api/auth/streams"];
const atOnce = 2;

const given = process.argv.slice(2);
const starts = given.length === 0 ? selection : given;
const names = listCases(testdata, "api").filter((name) => starts.some((start) => name.startsWith(start)));

async function replay(): Promise<void> {
  for (let name = names.shift(); name !== undefined; name = names.shift()) {
    const recorded = parseApiCase(readCase(testdata, name));
    const expected = name === "api/watch/fragment" ? withDividedHistory(recorded) : recorded;
    await check(name, () => replayApiCase(expected, productSchema(), { binary }));
  }
}

await Promise.all(Array.from({ length: atOnce }, replay));
