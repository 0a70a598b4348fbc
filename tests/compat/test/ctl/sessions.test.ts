import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { isInstalled, MemberProcess } from "@quorate/tests-harness";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { commandDirectory } from "../../src/index.js";
import { hasTerminals, Terminal } from "./terminal.js";

const interrupt = "\u0003";
const own = join(commandDirectory(), "quoratectl");
let member: MemberProcess;
beforeAll(async () => {
  member = await MemberProcess.launch();
});
afterAll(() => member.dispose());

function run(...words: readonly string[]): string {
  return execFileSync(own, [`--endpoints=${member.clientUrl}`, ...words], { encoding: "utf8" });
}

type Steps = readonly (readonly [shown: string, typed: string])[];

/** Types each text when the one before it is shown. @returns all that was on the screen, and the exit code. */
async function session(program: string, words: readonly string[], steps: Steps): Promise<[string, number]> {
  using terminal = new Terminal([program, `--endpoints=${member.clientUrl}`, ...words]);
  for (const [shown, typed] of steps) {
    await terminal.until(shown);
    terminal.type(typed);
  }
  const code = await terminal.ended();
  return [terminal.screen, code];
}

// Both programs have to show the same, so what is expected here is not only what ours does.
for (const program of [own, "etcdctl"]) {
  // The full check installs Python, which makes the terminal, and an etcdctl.
  describe.skipIf(!hasTerminals || !isInstalled(program))(
    `a person at a terminal, with ${program.replace(/.*\//, "")}`,
    () => {
      it("writes a transaction", async () => {
        run("put", "a", "1");
        const [screen, code] = await session(
          program,
          ["txn", "-i"],
          [
            ["compares:\n", 'value("a") = "1"\n\n'],
            ["success requests (get, put, del):\n", "put b 2\nget b\n\n"],
            ["failure requests (get, put, del):\n", "get a\n\n"],
          ],
        );
        expect(screen).toBe(`compares:
value("a") = "1"

success requests (get, put, del):
put b 2
get b

failure requests (get, put, del):
get a

SUCCESS

OK

b
2
`);
        expect(code).toBe(0);
      });

      it("watches one key after another, until the interrupt key", async () => {
        run("put", "w1", "one");
        run("put", "w2", "two");
        using terminal = new Terminal([program, `--endpoints=${member.clientUrl}`, "watch", "-i"]);
        terminal.type("watch --rev=1 w1\n");
        await terminal.until("PUT\nw1\none\n");
        terminal.type("watch --rev=1 w2\n");
        await terminal.until("PUT\nw2\ntwo\n");
        run("put", "w1", "more");
        await terminal.until("PUT\nw1\nmore\n");
        terminal.type(interrupt);
        expect(await terminal.ended()).not.toBe(0);
      });

      it("holds a lock until the interrupt key, and gives it back", async () => {
        const [screen, code] = await session(program, ["lock", "l"], [["l/", interrupt]]);
        expect(screen).toMatch(/^l\/[0-9a-f]+\n/);
        expect(code).toBe(0);
        expect(run("get", "l/", "--prefix", "--keys-only")).toBe("");
        expect(await session(program, ["lock", "l", "echo", "mine"], [])).toEqual(["mine\n", 0]);
      });

      it("is asked for a password, twice", async () => {
        const user = program === own ? "ann" : "ben";
        const again = `Type password of ${user} again for confirmation: `;
        const add = (second: string) =>
          session(
            program,
            ["user", "add", user],
            [
              [`Password of ${user}: `, "secret\n"],
              [again, `${second}\n`],
            ],
          );
        const [rejection, refused] = await add("other");
        expect([rejection.split("\n").at(-2), refused]).toEqual(["Error: given passwords are different", 128]);
        const [screen, code] = await add("secret");
        expect([screen.split("\n").at(-2), code]).toEqual([`User ${user} created`, 0]);
        // etcdctl asks before it has switched the echo off.
        if (program === own) expect(screen).toBe(`Password of ann: \n${again}\nUser ann created\n`);
      });
    },
  );
}

// The full check installs Python, which makes the terminal.
describe.skipIf(!hasTerminals)("a password that is typed", () => {
  it("is whole after Ctrl-D and an erased letter", async () => {
    const typed = "two \u0004wörü\u007fds\n";
    const steps: Steps = [
      ["Password of cat: ", typed],
      ["confirmation: ", "two wörds\n"],
    ];
    expect(await session(own, ["user", "add", "cat"], steps)).toEqual([expect.stringContaining("User cat created"), 0]);
  });

  it("is refused from a Latin-1 terminal", async () => {
    using terminal = new Terminal([own, `--endpoints=${member.clientUrl}`, "user", "add", "dan"]);
    await terminal.until("Password of dan: ");
    terminal.type(Buffer.from("grün\n", "latin1"));
    await terminal.until("the password is not UTF-8 text");
    expect(await terminal.ended()).toBe(128);
  });
});
