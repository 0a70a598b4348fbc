import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { AuthStore, SimpleTokens } from "@quorate/auth";
import { awaitSteps, type ClusterId, type LogIndex, type MemberId, RealClock, type Term } from "@quorate/common";
import { Lessor } from "@quorate/lease";
import { openMemberStore } from "@quorate/mvcc/internal";
import { PutRequest } from "@quorate/proto";
import { applyRequest, EntryField, encodeEntry, loadState, viewEntry } from "../src/index.js";

const directory = mkdtempSync(join(tmpdir(), "state-"));
const clock = new RealClock();
const mvcc = openMemberStore({ path: join(directory, "db"), storeThread: false }, { clock, fatal: console.error });
const auth = new AuthStore({ tokens: new SimpleTokens({}, { clock }) });
const state = loadState({ cluster: 1n as ClusterId, member: 1n as MemberId, mvcc, lessor: new Lessor(), auth });

// The proposer wraps the client's request in an entry.
const request = PutRequest.encode({ key: Buffer.from("color"), value: Buffer.from("blue") });
const entry = encodeEntry(EntryField.put, request, { proposer: 1, serial: 1 });

// Every member applies it once it is committed.
const [index, term] = [1 as LogIndex, 1 as Term];
const context = { index, term, nowMs: 0, isAwaited: true, identity: undefined, isReplay: false };
const result = applyRequest(state, entry, viewEntry(entry), context);
const outcome = "kind" in result ? result : await awaitSteps(result);
console.log(outcome.kind, mvcc.revision); // done 2

await mvcc.close();
rmSync(directory, { recursive: true });
