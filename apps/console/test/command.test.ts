import { execFileSync } from "node:child_process";
import { fromArray, fromText } from "@quorate/proto/internal/values";
import { describe, expect, it } from "vitest";
import { rangeOfKey, rangeOfPrefix } from "../src/bytes/key-range.js";
import {
  type Command,
  commandText,
  duCommand,
  getCommand,
  commandWithNames,
  permissionCommand,
  plainCommand,
  putIfSame,
  watchCommand,
} from "../src/commands/command.js";

const here = { endpoint: "http://127.0.0.1:2379", user: undefined };
const key = (text: string) => fromText(text);

/** What a program is given when a shell runs the command: its words, and its standard input. */
function received(command: Command): { words: string[]; input: string } {
  const script = `quoratectl() { printf '%s\\0' "$@"; printf '\\0'; [ -t 0 ] || cat; }\n${commandText(command, here)}\n`;
  const output = fromArray(execFileSync("bash", ["-c", script], { input: "" }));
  const end = output.indexOf("\0\0");
  return { words: output.slice(0, end).split("\0"), input: output.slice(end + 2) };
}

describe("commandText", () => {
  it("names another endpoint and the user, whose password is asked for", () => {
    const text = commandText(getCommand(rangeOfKey(key("a"))), { endpoint: "https://db:2379", user: "o'neil" });
    expect(text).toBe("ETCDCTL_ENDPOINTS=https://db:2379 ETCDCTL_USER='o'\\''neil' quoratectl get a");
  });

  it("goes to the member that the command is for", () => {
    const command = { ...plainCommand("defrag"), endpoint: "http://10.0.0.2:2379" };
    expect(commandText(command, here)).toBe("ETCDCTL_ENDPOINTS=http://10.0.0.2:2379 quoratectl defrag");
  });

  it.each(["http://127.0.0.1:2379", "http://[::1]:2379"])("overrides exported variables for %s", (endpoint) => {
    const text = commandText(plainCommand("defrag"), { endpoint, user: "alice" });
    const script = `quoratectl() { echo "$ETCDCTL_ENDPOINTS $ETCDCTL_USER $*"; }\n${text}`;
    const env = { ...process.env, ETCDCTL_ENDPOINTS: "other:1,other:2", ETCDCTL_USER: "root:secret" };
    expect(execFileSync("bash", ["-c", script], { env, encoding: "utf8" })).toBe(`${endpoint} alice defrag\n`);
  });

  it("gives keys to the program as they are", () => {
    for (const one of ["two words", "--help", "it's", "\u001b[2J"].map(key)) {
      expect(received(getCommand(rangeOfKey(one))).words.at(-1)).toBe(one);
    }
    expect(received(getCommand(rangeOfPrefix(key("$HOME/")), "--keys-only")).words).toEqual([
      "get",
      "--keys-only",
      "--prefix",
      "$HOME/",
    ]);
    expect(commandText(watchCommand(key("")), here)).toBe(
      "ETCDCTL_ENDPOINTS=http://127.0.0.1:2379 quoratectl watch --prefix ''",
    );
  });

  it("puts what no shell can pass on into lines that the program reads", () => {
    expect(received(getCommand(rangeOfKey(key("a\0b"))))).toEqual({ words: ["txn"], input: '\nget "a\\x00b"\n\n\n' });
  });

  it("has no command where a shell would cut off a key at its zero byte", () => {
    const grant = permissionCommand("grant-permission", ["dev", "read"], rangeOfPrefix(key("a\0b")));
    expect([grant, duCommand(key("a\0b"))].map((command) => commandText(command, here))).toEqual([
      undefined,
      undefined,
    ]);
  });

  it("keeps names from being taken for flags", () => {
    expect(received(commandWithNames(["user", "delete"], "-w")).words).toEqual(["user", "delete", "--", "-w"]);
    const grant = permissionCommand("grant-permission", ["-r", "read"], rangeOfPrefix(key("a")));
    expect(received(grant).words).toEqual(["role", "grant-permission", "--prefix", "--", "-r", "read", "a"]);
  });

  it.each([
    ["has input", "alice", getCommand(rangeOfKey(key("\0"))), '\nget "\\x00"\n\n\n'],
    ["is for a user with a colon", "system:node", plainCommand("defrag"), ""],
  ])("has the shell ask for the password, and forget it, if the command %s", (_, user, command, input) => {
    const text = commandText(command, { ...here, user });
    const script = `quoratectl() { echo "[$ETCDCTL_PASSWORD]"; cat; }\n${text}\necho "[$ETCDCTL_PASSWORD]"`;
    const output = execFileSync("bash", ["-c", script], { input: " a\\b $c\n", encoding: "utf8" });
    expect(output).toBe(`Password: \n[ a\\b $c]\n${input}[]\n`);
  });

  it("writes only what nobody has changed", () => {
    const command = putIfSame(
      { key: key("a b"), value: key('{"x":"$y"}\nEND\n'), keepsLease: true },
      { modRevision: "7" },
    );
    expect(received(command)).toEqual({
      words: ["txn"],
      input: 'mod("a b") = "7"\n\nput --ignore-lease "a b" "{\\"x\\":\\"$y\\"}\\nEND\\n"\n\nget "a b"\n\n',
    });
  });
});
