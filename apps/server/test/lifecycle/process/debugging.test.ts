// Runs the commands of "Debugging" in CONTRIBUTING.md under a debugger that binds breakpoints as editors do.
import { spawn } from "node:child_process";
import { readFileSync } from "node:fs";
import type { Debugger } from "node:inspector";
import { SourceMap, type SourceMapPayload } from "node:module";
import { fileURLToPath, pathToFileURL } from "node:url";
import { checkoutLauncher, eventually, findFreePort, MemberProcess } from "@quorate/tests-harness";
import { expect, it } from "vitest";

const root = fileURLToPath(new URL("../../../../..", import.meta.url));
const contributing = readFileSync(`${root}CONTRIBUTING.md`, "utf8");
const [, memberCommand = "", testCommand = ""] =
  /## Debugging\n[^`]*`[^`]*`[^`]*```sh\n(.*)\n(.*)\n```/.exec(contributing) ?? [];
const file = "packages/lease/src/lessor.ts";
const statement = "const { id, ttlSeconds, grantedAt } = lease;";
const line = readFileSync(root + file, "utf8")
  .split("\n")
  .findIndex((text) => text.includes(statement));

/** Sets a breakpoint on `statement` in each script whose source map has it, also in those that load later. */
class DebuggerClient implements Disposable {
  /** Resolves to the innermost frame when the breakpoint is hit. */
  readonly hit = Promise.withResolvers<Debugger.CallFrame | undefined>();
  readonly #socket: WebSocket;
  readonly #results = new Map<number, (result: never) => void>();
  readonly #scripts = new Map<string, Debugger.ScriptParsedEventDataType>();

  private constructor(socket: WebSocket) {
    this.#socket = socket;
    socket.addEventListener("message", ({ data }) => {
      const { id, result, method, params } = JSON.parse(data);
      if (method === "Debugger.scriptParsed") this.#scripts.set(params.scriptId, params);
      else if (method === "Debugger.paused") this.#paused(params).catch(this.hit.reject);
      else this.#results.get(id)?.(result as never);
    });
  }

  static async attach(port: number): Promise<DebuggerClient> {
    const url = await eventually(async () => {
      const targets = (await (await fetch(`http://127.0.0.1:${port}/json`)).json()) as [
        { webSocketDebuggerUrl: string },
      ];
      return targets[0].webSocketDebuggerUrl;
    });
    const socket = new WebSocket(url);
    await new Promise((resolve) => socket.addEventListener("open", resolve));
    const client = new DebuggerClient(socket);
    await client.send("Debugger.enable");
    for (const script of client.#scripts.values()) await client.#bind(script);
    await client.send("Debugger.setInstrumentationBreakpoint", {
      instrumentation: "beforeScriptWithSourceMapExecution",
    });
    await client.send("Runtime.runIfWaitingForDebugger");
    return client;
  }

  send<Result>(method: string, params = {}): Promise<Result> {
    const id = this.#results.size + 1;
    this.#socket.send(JSON.stringify({ id, method, params }));
    return new Promise((resolve) => this.#results.set(id, resolve));
  }

  /** The value of an expression at the breakpoint. */
  async evaluate(frame: Debugger.CallFrame | undefined, expression: string): Promise<unknown> {
    const params = { callFrameId: frame?.callFrameId, expression };
    return (await this.send<Debugger.EvaluateOnCallFrameReturnType>("Debugger.evaluateOnCallFrame", params)).result
      .value;
  }

  [Symbol.dispose](): void {
    this.#socket.close();
  }

  async #paused({ reason, data, callFrames }: Debugger.PausedEventDataType): Promise<void> {
    if (callFrames[0]?.functionName === "grant") return this.hit.resolve(callFrames[0]);
    const script =
      reason === "instrumentation" ? this.#scripts.get((data as { scriptId: string }).scriptId) : undefined;
    if (script !== undefined) await this.#bind(script);
    await this.send("Debugger.resume");
  }

  async #bind({ scriptId, url, sourceMapURL = "", endLine }: Debugger.ScriptParsedEventDataType): Promise<void> {
    if (sourceMapURL === "" || url.includes("/node_modules/")) return;
    const base = url.startsWith("/") ? pathToFileURL(url) : new URL(url);
    const mapUrl = new URL(sourceMapURL, base);
    const text = mapUrl.protocol === "data:" ? await (await fetch(mapUrl)).text() : readFileSync(mapUrl, "utf8");
    const payload = JSON.parse(text) as SourceMapPayload;
    const source = payload.sources.find((path) => new URL(path ?? "", base).href === pathToFileURL(root + file).href);
    if (source === undefined) return;
    const map = new SourceMap(payload);
    for (let lineNumber = 0; lineNumber <= endLine; lineNumber++) {
      const entry = map.findEntry(lineNumber, Number.MAX_SAFE_INTEGER);
      if (!("originalSource" in entry) || entry.originalSource !== source || entry.originalLine !== line) continue;
      return void (await this.send("Debugger.setBreakpoint", { location: { scriptId, lineNumber } }));
    }
  }
}

it("stops a member at a breakpoint in a TypeScript file", async () => {
  const port = await findFreePort();
  const [, option] = /^NODE_OPTIONS=(\S+) bin\/quorate /.exec(memberCommand) ?? [];
  const environment = { NODE_OPTIONS: `${option}=127.0.0.1:${port}` };
  await using member = await MemberProcess.prepare({ binary: checkoutLauncher, environment });
  member.start();
  await member.waitForLog("ready to serve client requests");
  using client = await DebuggerClient.attach(port);
  const grant = fetch(`${member.clientUrl}/v3/lease/grant`, { method: "POST", body: '{"TTL": 77}' });
  const frame = await Promise.race([client.hit.promise, grant.then(() => undefined)]);
  expect(frame?.functionName).toBe("grant");
  expect(await client.evaluate(frame, "lease.ttlSeconds")).toBe(77);
  await client.send("Debugger.disable");
  expect((await grant).status).toBe(200);
});

it("stops a test at a breakpoint in a TypeScript file", async () => {
  const port = await findFreePort();
  const command = testCommand.replace("--inspect-brk", `--inspect-brk=127.0.0.1:${port}`);
  const env = { PATH: `${root}node_modules/.bin:${process.env.PATH}`, HOME: process.env.HOME };
  const child = spawn("sh", ["-c", command], { cwd: root, env, stdio: "ignore", timeout: 300_000 });
  const exit = new Promise((resolve) => child.on("exit", resolve));
  {
    using client = await DebuggerClient.attach(port);
    const frame = await Promise.race([client.hit.promise, exit.then(() => undefined)]);
    expect(await client.evaluate(frame, "typeof lease.ttlSeconds")).toBe("number");
  }
  expect(await exit).toBe(0);
});
