import type { LogIndex } from "@quorate/common";
import type { MemberFiles } from "@quorate/datadir";
import { RaftError } from "@quorate/raft";
import { expect, it } from "vitest";
import { markLogOutdated, readOutdatedLogMarker } from "../../src/member/outdated-log.js";

it("writes the marker in the form that earlier releases parse, whatever the error's message is", () => {
  let text = "";
  const files = {
    writeNow: (_: string, written: string) => (text = written),
    read: () => text,
  } as unknown as MemberFiles;
  markLogOutdated(
    files,
    new RaftError({ code: "raft/log-lost", acknowledged: 9 as LogIndex, lastIndex: 2 as LogIndex }),
    5,
  );
  expect(text).toBe("raft/log-lost acknowledged=9 lastIndex=2\n1970-01-01T00:00:00.005Z\n");
  expect(readOutdatedLogMarker(files)).toMatchObject({ acknowledged: 9, foundAtMs: 5 });
});
