import { describe, expect, it } from "vitest";
import { type FakeSettings, runFake } from "../fake-process-io.js";
import { hastyClock } from "../hasty-clock.js";
import { everyCommand } from "./every-command.js";

const nobody = {
  status: 14,
  message: "connect ECONNREFUSED 127.0.0.1:2379: nothing is listening at that address",
  wasSent: false,
};
/** These ask no member. */
const alone = new Set(["version", "options", "completion", "help", "snapshot restore", "snapshot status"]);
const asking = everyCommand().filter(({ name }) => !alone.has(name));

/** What stands between the time that is up and a second sentence: usage, stacks, repeated lines. */
const oneSentence = /^(?:[^\n]*\n){1,2}$/;

const worlds: readonly (readonly [string, FakeSettings])[] = [
  ["nobody listens", { unanswered: nobody }],
  ["somebody listens and says nothing", { unanswered: "silent" }],
];

describe("without an answer", () => {
  for (const [io, settings] of worlds) {
    for (const { name, words } of asking) {
      // A member may take its time before the first piece of a snapshot: only who cannot be reached is given up.
      if (name === "snapshot save" && settings.unanswered === "silent") continue;
      it(`${name} ends in time with a sentence when ${io}`, async () => {
        const clock = hastyClock();
        const stdin = name === "load" ? '{"key":"a","value":"b"}\n' : "\n\n\n";
        const run = await runFake(words, { ...settings, clock, stdin, passwords: ["pw", "pw"] });
        expect(run.exitCode).toBeGreaterThan(0);
        expect(run.stderr).toMatch(oneSentence);
        const reason =
          settings.unanswered === "silent"
            ? "(127.0.0.1:2379 is silent|no response within)"
            : ".*nothing is listening at that address";
        const sentence = `context deadline exceeded|no member has answered within 10s: ${reason}|unhealthy cluster`;
        expect(run.stderr).toMatch(new RegExp(sentence));
        expect(clock.nowMs()).toBeLessThan(30_000);
      });
    }
  }
});
