import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import {
  AuthenticateResponse,
  AuthUserAddRequest,
  AuthUserAddResponse,
  PutRequest,
  PutResponse,
  RangeResponse,
  TxnRequest,
  TxnResponse,
} from "@quorate/proto";
import { afterAll, describe, expect, it } from "vitest";
import { FakeServer, type ServerCall } from "../fake-server.js";

// As in tests/compat: another quoratectl, under the name of etcdctl and with its own beside that.
const { QUORATECTL_BINARY } = process.env;
const bin = QUORATECTL_BINARY ? dirname(QUORATECTL_BINARY) : fileURLToPath(new URL("../../../../bin", import.meta.url));
const directory = mkdtempSync(join(tmpdir(), "quorate-ctl-"));
afterAll(() => rmSync(directory, { recursive: true, force: true }));

const hasPowerShell = spawnSync("sh", ["-c", "command -v pwsh"]).status === 0;

type Ended = {
  readonly code: number | null;
  readonly signal: string | null;
  readonly stdout: Buffer;
  readonly stderr: string;
};

/** Runs a script of the shell, in which $CTL is the program. */
function shell(
  script: string,
  env: Record<string, string> = {},
  options: { killAfterLine?: NodeJS.Signals } = {},
): Promise<Ended> {
  return new Promise((resolve) => {
    const child = spawn("bash", ["-c", script], {
      cwd: directory,
      env: { PATH: process.env.PATH ?? "", HOME: directory, CTL: join(bin, "etcdctl"), ...env },
      stdio: ["ignore", "pipe", "pipe"],
    });
    const stdout: Buffer[] = [];
    const stderr: Buffer[] = [];
    child.stdout.on("data", (chunk: Buffer) => {
      stdout.push(chunk);
      if (options.killAfterLine !== undefined) child.kill(options.killAfterLine);
    });
    child.stderr.on("data", (chunk: Buffer) => stderr.push(chunk));
    child.on("close", (code, signal) => {
      resolve({ code, signal, stdout: Buffer.concat(stdout), stderr: Buffer.concat(stderr).toString() });
    });
  });
}

const value = Buffer.alloc(3_000_000, "0123456789abcdef\n");
const header = { clusterId: 1n, memberId: 2n, revision: 3n, raftTerm: 4n };
const kv = { key: Buffer.from("k"), value, createRevision: 1n, modRevision: 1n, version: 1n, lease: 0n };

function respond(call: ServerCall): void {
  if (call.path.endsWith("/Range")) call.send(RangeResponse.encode({ header, kvs: [kv], count: 1n }));
  else call.send(PutResponse.encode({ header }));
  call.end();
}

describe("bin/etcdctl and bin/quoratectl", () => {
  it("start from anywhere, through links, under the name they are called by", async () => {
    symlinkSync(join(bin, "quoratectl"), join(directory, "qctl"));
    const { stdout, stderr } = await shell("./qctl version; $CTL version");
    expect(stdout.toString()).toMatch(
      /^qctl version: [\d.]+\netcdctl version: 3\.7\.1\nAPI version: 3\.7\netcdctl version: 3\.7\.1\nAPI version: 3\.7\n$/,
    );
    expect(stderr).toBe("");
  });

  it.each([
    { how: "resetAndDestroy", said: "read ECONNRESET" },
    { how: "end", said: "the member closed the connection" },
  ] as const)("say how the connection of a call was lost: $said", async ({ how, said }) => {
    const server = createServer((socket) => {
      socket.write(Buffer.from("000000040000000000", "hex")); // empty settings
      socket.on("data", (bytes) => bytes.includes("the-value") && socket[how]());
    });
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    const { port } = server.address() as AddressInfo;
    const { code, stderr } = await shell(`$CTL --endpoints=127.0.0.1:${port} put k the-value`);
    server.close();
    expect(code).toBe(1);
    expect(stderr).toContain(`error reading from server: ${said}`);
  });

  it("complete commands and flags in bash", async () => {
    const complete = (...words: string[]) =>
      `COMP_WORDS=(${words.map((word) => `"${word}"`).join(" ")}); COMP_CWORD=${words.length - 1}; __etcdctl_complete; echo "\${COMPREPLY[@]}"`;
    const { stdout } = await shell(
      `source <($CTL completion bash); ${complete("etcdctl", "wa")}; ${complete("etcdctl", "--hex", "lease", "ti")}; ${complete("etcdctl", "put", "--ig")}; ${complete("etcdctl", "auth", "")}; ${complete("etcdctl", "get", "")}`,
    );
    expect(stdout.toString()).toBe("watch\ntimetolive\n--ignore-lease --ignore-value\nenable disable status\n\n");
  });

  // Few machines have that shell, and no test should need it.
  it.skipIf(!hasPowerShell)("complete commands and flags in PowerShell", async () => {
    const lines = [
      ["etcdctl wa", "watch"],
      ["etcdctl --hex lease ti", "timetolive"],
      ["etcdctl put --ignore-l", "--ignore-lease"],
      ["etcdctl get 'my key' other-key --print", "--print-value-only"],
      ["etcdctl get put --ignore-l", ""], // a key may be called like a command
      ["etcdctl auth ", "enable disable status"],
      ["etcdctl put --lease=", ""],
      ["etcdctl get [", ""],
      ["etcdctl snapshot status ask.p", "./ask.ps1"], // the shell's own answer: a file
      ["& '/some where/etcdctl' move-", "move-leader"],
      ["echo a | ./etcdctl pu", "put"],
    ] as const;
    const script = `& $env:CTL completion powershell | Out-String | Invoke-Expression
      foreach ($line in [Console]::In.ReadToEnd().TrimEnd("\`n") -split "\`n") {
        (TabExpansion2 $line $line.Length).CompletionMatches.CompletionText -join ' '
      }
      (TabExpansion2 'etcdctl put --ignore-l' 22).CompletionMatches.ToolTip`;
    writeFileSync(join(directory, "ask.ps1"), script);
    writeFileSync(join(directory, "lines"), lines.map(([line]) => `${line}\n`).join(""));
    const env = { POWERSHELL_TELEMETRY_OPTOUT: "1" };
    const { stdout, stderr } = await shell("pwsh -NoProfile -NonInteractive -File ask.ps1 < lines", env);
    const responses = stdout.toString().split("\n");
    expect(lines.map(([line], at) => [line, responses[at]])).toEqual(lines);
    expect(responses.slice(lines.length)).toEqual(["keep the key's lease", ""]);
    expect(stderr).toBe("");
  });

  it("take nothing from files in the directory where they are called", async () => {
    const place = join(directory, "project");
    mkdirSync(place);
    writeFileSync(join(place, ".env"), "ETCDCTL_ENDPOINTS=127.0.0.1:1\n");
    writeFileSync(join(place, "bunfig.toml"), 'preload = ["./first.js"]\n');
    writeFileSync(join(place, "package.json"), '{ "type": "module" }');
    writeFileSync(join(place, "first.js"), 'console.log("first");\n');
    const { stdout, stderr } = await shell("cd project; $CTL --debug --command-timeout=1ms get k; $CTL version");
    expect(stdout.toString()).toBe("etcdctl version: 3.7.1\nAPI version: 3.7\n");
    expect(stderr).toContain("ETCDCTL_ENDPOINTS=[127.0.0.1:2379]\n");
  });

  it("go on when a signal comes that would open a debugger, and open none", async () => {
    await using server = await FakeServer.start((call) => {
      process.kill(Number(readFileSync(join(directory, "pid"), "utf8")), "SIGUSR1");
      respond(call);
    });
    const ended = await shell(`echo $$ > pid; exec $CTL --endpoints=${server.address} put a b`);
    expect([ended.code, ended.signal, ended.stdout.toString(), ended.stderr]).toEqual([0, null, "OK\n", ""]);
  });

  it("outlive their terminal when nohup wants them to, and only then", async () => {
    await using server = await FakeServer.start((call) => {
      process.kill(Number(readFileSync(join(directory, "pid"), "utf8")), "SIGHUP");
      respond(call);
    });
    const put = `echo $$ > pid; exec $CTL --endpoints=${server.address} put a b`;
    const kept = await shell(`trap '' HUP; ${put}`);
    expect([kept.code, kept.signal, kept.stdout.toString(), kept.stderr]).toEqual([0, null, "OK\n", ""]);
    const { code, signal } = await shell(put);
    expect([code, signal]).toEqual([null, "SIGHUP"]);
  });

  it("pass exit codes on", async () => {
    expect((await shell("exec $CTL bogus")).code).toBe(1);
    expect((await shell("exec $CTL put")).code).toBe(128);
  });

  it("send arguments and input as the bytes they are", async () => {
    await using server = await FakeServer.start(respond);
    const { code, stderr } = await shell(
      `export ETCDCTL_ENDPOINTS=${server.address}; $CTL put $'a\\xff\\xc3\\xa9' $'\\x80' && printf '\\xff\\x00' | $CTL put b`,
    );
    expect([code, stderr]).toEqual([0, ""]);
    expect(server.calls.map((call) => PutRequest.decode(call.messages[0] ?? Buffer.alloc(0)))).toMatchObject([
      { key: new Uint8Array([0x61, 0xff, 0xc3, 0xa9]), value: new Uint8Array([0x80]) },
      { key: new Uint8Array([0x62]), value: new Uint8Array([0xff, 0]) },
    ]);
  });

  it("find no value in a directory that is their input", async () => {
    const { code, stderr } = await shell("$CTL put a < /");
    expect([code, stderr]).toEqual([128, expect.stringContaining("needs 1 argument and input from stdin")]);
  });

  it("wait for a reader who is slow, and lose nothing", async () => {
    await using server = await FakeServer.start(respond);
    const { code, stdout } = await shell(`$CTL --endpoints=${server.address} get k | (sleep 0.5; cat)`);
    expect(code).toBe(0);
    expect(stdout.equals(Buffer.concat([Buffer.from("k\n"), value, Buffer.from("\n")]))).toBe(true);
  });

  // Only a program that may change an open file can make such a pipe.
  it.skipIf(spawnSync("python3", ["-V"]).status !== 0)("wait for a full pipe that does not block, too", async () => {
    await using server = await FakeServer.start(respond);
    const nonBlocking =
      "import fcntl, os, sys; fcntl.fcntl(1, fcntl.F_SETFL, os.O_NONBLOCK); os.execv(sys.argv[1], sys.argv[1:])";
    const { code, stdout } = await shell(
      `python3 -c '${nonBlocking}' $CTL --endpoints=${server.address} get k --print-value-only | (sleep 0.5; cat)`,
    );
    expect(code).toBe(0);
    expect(stdout.length).toBe(value.length + 1);
  });

  it("end without a word when nobody reads any more", async () => {
    await using server = await FakeServer.start(respond);
    const { stdout, stderr } = await shell(
      `$CTL --endpoints=${server.address} get k | head -n 1; echo \${PIPESTATUS[0]}`,
    );
    expect([stdout.toString(), stderr]).toEqual(["k\n141\n", ""]);
  });

  it("say when the output cannot be written", async () => {
    const { code, stderr } = await shell("$CTL version > /dev/full");
    expect([code, stderr]).toEqual([1, "Error: cannot write the output: ENOSPC: no space left on device, write\n"]);
    expect((await shell("$CTL bogus 2> /dev/full")).code).toBe(1);
  });
});

describe("a connection from the command line", () => {
  it("to nobody ends with the time that was given, and the log says why", async () => {
    const { code, stdout, stderr } = await shell("exec $CTL --endpoints=127.0.0.1:1 --command-timeout=300ms get a");
    expect([code, stdout.length]).toEqual([1, 0]);
    const [log = "", error] = stderr.split("\n");
    expect(JSON.parse(log)).toMatchObject({
      level: "warn",
      error: expect.stringContaining("nothing is listening at that address"),
    });
    expect(error).toBe("Error: context deadline exceeded");
  });

  it("that is cut in the middle of an answer is a failed request", async () => {
    await using server = await FakeServer.start((call) => {
      call.stream.respond({ ":status": 200, "content-type": "application/grpc" });
      call.stream.write(Buffer.from([0, 0, 0, 0, 9, 1]), () => call.session.destroy());
    });
    const { code, stderr } = await shell(`exec $CTL --endpoints=${server.address} put a b`);
    expect(code).toBe(1);
    expect(stderr).toMatch(/^Error: rpc error: code = Unavailable desc = error reading from server: /m);
    expect(server.calls).toHaveLength(1);
  });
});

describe("trust from the command line", () => {
  it("is Go's: the machine's authorities count without --cacert, and one is enough wherever it stands in the chain", async () => {
    await using server = await FakeServer.start(respond, { tls: "server" });
    const authority = fileURLToPath(new URL("../fixtures/ca.crt", import.meta.url));
    const certificate = fileURLToPath(new URL("../fixtures/server.crt", import.meta.url));
    const put = `exec $CTL --endpoints=https://${server.address} --command-timeout=2s put a b`;
    expect(await shell(put)).toMatchObject({ code: 1 });
    expect(await shell(put, { SSL_CERT_FILE: authority })).toMatchObject({ code: 0, stderr: "" });
    expect(await shell(`${put} --cacert=${certificate}`)).toMatchObject({ code: 0, stderr: "" });
  });
});

describe("standard input", () => {
  const accept = (call: ServerCall) => {
    if (call.path.endsWith("/Authenticate")) call.send(AuthenticateResponse.encode({ header, token: "t" }));
    else call.send(TxnResponse.encode({ header }));
    call.end();
  };
  const sent = (server: FakeServer, method: string) =>
    server.calls.filter(({ path }) => path.endsWith(method)).map(({ messages }) => messages[0] ?? Buffer.alloc(0));

  it("gives each password one line, while it stays open", async () => {
    await using server = await FakeServer.start(accept);
    const script = `mkfifo open; exec 3<>open; printf 'one more\\r\\ntwo\\r\\ntwo\\r\\nthree\\n' >&3
      "$CTL" user add a --interactive=false <&3 && "$CTL" user add b <&3 && "$CTL" user add c --interactive=false <&3`;
    expect((await shell(script, { ETCDCTL_ENDPOINTS: server.address })).code).toBe(0);
    const passwords = sent(server, "/UserAdd").map((message) => AuthUserAddRequest.decode(message).password);
    expect(passwords).toEqual(["one more", "two", "three"]);
  });

  it("has a transaction behind a password, with all of its bytes", async () => {
    await using server = await FakeServer.start(accept);
    const script = `printf 'secret\\r\\n\\r\\nput k a\\xff\\xc2\\xa0b\\r\\n\\r\\n\\r\\n' | "$CTL" --user ann txn`;
    expect((await shell(script, { ETCDCTL_ENDPOINTS: server.address })).code).toBe(0);
    const request = TxnRequest.decode(sent(server, "/Txn")[0] ?? Buffer.alloc(0)).success[0]?.request;
    expect(request?.kind === "requestPut" && Buffer.from(request.value.value).toString("hex")).toBe("61ffc2a062");
  });
});

// `script` gives a program a terminal of its own.
describe.skipIf(spawnSync("script", ["--version"]).status !== 0)("a session on a terminal", () => {
  const running = new Set<ChildProcess>();
  afterAll(() => {
    for (const child of running) child.kill("SIGKILL");
  });

  /** Types each line when the text before it is shown. */
  async function session(command: string, dialog: readonly (readonly [shown: string, line: string])[], env: object) {
    const child = spawn("script", ["-qec", `exec ${join(bin, "etcdctl")} ${command}`, "/dev/null"], {
      cwd: directory,
      env: { PATH: process.env.PATH ?? "", HOME: directory, ...env },
    });
    running.add(child);
    let screen = "";
    child.stdout.on("data", (chunk: Buffer) => {
      screen += chunk.toString().replaceAll("\r\n", "\n");
    });
    const ended = new Promise((resolve) => child.on("close", resolve)).finally(() => running.delete(child));
    for (const [shown, line] of dialog) {
      while (!screen.includes(shown) && running.has(child)) await new Promise((resolve) => setTimeout(resolve, 5));
      child.stdin.write(`${line}\n`);
    }
    return { code: await ended, screen };
  }

  it("of a transaction goes on after wrong lines", async () => {
    await using server = await FakeServer.start((call) => {
      call.send(TxnResponse.encode({ header, succeeded: true }));
      call.end();
    });
    const dialog = [
      ["compares:", "version(a) = 1"],
      ["malformed comparison", 'version("a") = "1"'],
      ["compares:", ""],
      ["success requests", "putt a 1"],
      ["invalid txn request", "put a 1"],
      ["success requests", ""],
      ["failure requests", ""],
    ] as const;
    const { code, screen } = await session("txn -i", dialog, { ETCDCTL_ENDPOINTS: server.address });
    expect(code).toBe(0);
    expect(screen).toContain("SUCCESS\n");
    const request = TxnRequest.decode(server.calls[0]?.messages[0] ?? Buffer.alloc(0));
    expect([request.compare.length, request.success.length, request.failure.length]).toEqual([1, 1, 0]);
  });

  it("asks for passwords without showing them, however fast they are typed", async () => {
    await using server = await FakeServer.start((call) => {
      call.send(AuthUserAddResponse.encode({ header }));
      call.end();
    });
    const dialog = [["Password of ann: ", "hunter2\nhunter2"]] as const;
    const { code, screen } = await session("user add ann", dialog, { ETCDCTL_ENDPOINTS: server.address });
    expect([code, screen.includes("hunter2")]).toEqual([0, false]);
    expect(screen).toContain("User ann created\n");
  });
});
