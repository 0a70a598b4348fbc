import { type ClusterId, type LogIndex, type MemberId, RealClock, silentLogger, type Term } from "@quorate/common";
import { RaftpbConfChange } from "@quorate/proto";
import type { Entry } from "@quorate/raft";
import { encodeConfChange } from "@quorate/raft/internal";
import { afterEach, expect, it } from "vitest";
import { writeLog } from "../src/member-directory.js";
import { memberToJson } from "../src/member-json.js";
import { readMemberLog } from "../src/member-log.js";
import { removeScratch, scratchDirectory } from "./scratch.js";

afterEach(removeScratch);

it("reads membership changes whatever bytes their request IDs have", async () => {
  const member = 9n as MemberId;
  const json = memberToJson({ id: member, name: "m2", peerURLs: ["http://m2:2380"], clientURLs: [], isLearner: true });
  const entries = Array.from({ length: 512 }, (_, at): Entry => {
    const [kind, text] = at < 256 ? (["add-learner", json] as const) : (["remove", ""] as const);
    const context = Buffer.concat([Uint8Array.of(1), Buffer.alloc(8, at % 256), Buffer.from(text)]);
    const data = encodeConfChange({ version: 1, change: { kind, member }, context });
    return { index: (at + 1) as LogIndex, term: 2 as Term, kind: "conf-change", data };
  });
  const directory = `${scratchDirectory()}/wal`;
  const log = { member, cluster: 5n as ClusterId, hardState: undefined, snapshotRecord: undefined, entries };
  await writeLog(directory, log, { clock: new RealClock(), logger: silentLogger });

  const texts = readMemberLog(directory).entries.map(({ Data }) =>
    Buffer.from(RaftpbConfChange.decode(Data as Uint8Array).context ?? []).toString(),
  );
  expect(texts.slice(0, 256)).toEqual(Array(256).fill(expect.stringContaining('"peerURLs":["http://m2:2380"]')));
  expect(texts.slice(256)).toEqual(Array(256).fill(""));
});
