import { SimulatedClock, SimulatedRandom } from "@quorate/testkit";
import { describe, expect, it } from "vitest";
import { proxySubcommands } from "../../src/config/usage.js";
import type { ProcessContext } from "../../src/lifecycle/process/daemon.js";
import { runProgram } from "../../src/proxy/run-program.js";
import { normalised, recordedCases } from "../config/recorded-case.js";

/** Runs a command line that ends by itself. */
async function run(...argv: string[]): Promise<{ exit: number; stdout: string; stderr: string }> {
  const said = { exit: 0, stdout: "", stderr: "" };
  const name = proxySubcommands.find((one) => one === argv[0]);
  if (name === undefined) throw new Error(`${argv[0]} is no program`);
  const world: Partial<ProcessContext> = {
    argv,
    resolve: async (host) => (host === "localhost" ? "127.0.0.1" : host),
    resolveService: () => Promise.reject(Object.assign(new Error("none"), { code: "ENOTFOUND" })),
    writeOut: (text) => {
      said.stdout += text;
    },
    writeError: (text) => {
      said.stderr += text;
    },
    exit: (code) => {
      said.exit = code;
    },
  };
  const process = { argv, memory: () => ({}), fileDescriptorLimit: () => 0, activeResources: () => [] };
  const ports = { clock: new SimulatedClock(), random: new SimulatedRandom(1), wait: () => Promise.resolve() };
  await runProgram(name, { ...ports, world: world as ProcessContext, process, hostname: "here" });
  return said;
}

describe("runProgram", () => {
  const steps = recordedCases().flatMap((one) => one.steps);
  const recorded = steps.filter(({ argv }) => proxySubcommands.some((name) => name === argv?.[1]));
  for (const { argv = [], exit, stdout = "", stderr } of recorded) {
    it(`answers as recorded: ${argv.join(" ")}`, async () => {
      const said = await run(...argv.slice(1));
      expect({ ...said, stdout: normalised(said.stdout).replace(/^.* related command\n\n/, "") }).toEqual({
        exit,
        stdout: stdout.replace("<help>", "<usage>"),
        stderr,
      });
    });
  }

  const wrong = ["--listen-addr=1", "--endpoints=ftp://a,b:1,c/d"];
  const address = 'cannot listen on "1": expected a host and a port, as in 127.0.0.1:23790';
  const endpoints = [
    'cannot use the endpoint "ftp://a": the scheme "ftp" is not one of http, https, unix, unixs',
    'cannot use the endpoint "c/d": it has a path',
  ];

  it("does not let a gateway connect to itself", async () => {
    const ring =
      "SRV or endpoint (localhost:9->127.0.0.1:9) should not resolve to the gateway listen addr (127.0.0.1:9)";
    const said = await run("gateway", "start", "--listen-addr=127.0.0.1:9", "--endpoints=a:1,localhost:9");
    expect(said).toEqual({ exit: 1, stdout: "", stderr: `Error: ${ring}\n` });
  });

  it("names all settings of a gateway that are wrong", async () => {
    const stderr = `Error: ${[address, ...endpoints].join("; ")}\n`;
    expect(await run("gateway", "start", ...wrong)).toEqual({ exit: 1, stdout: "", stderr });
  });

  it("names all settings of a proxy that are wrong", async () => {
    const more = ["--cert=a", "--max-send-bytes=0", "--resolver-ttl=1", "--key-file=b", "--metrics-addr=c"];
    const problems = [
      "--cert and --key are needed together",
      'invalid resolver-prefix ""',
      "--max-send-bytes has to be at least 1",
      "--cert-file and --key-file are needed together",
      address,
      'cannot parse "c": expected a URL, as in http://127.0.0.1:23791',
      ...endpoints,
    ];
    const stderr = `Error: ${problems.join("; ")}\n`;
    expect(await run("grpc-proxy", "start", ...wrong, ...more)).toEqual({ exit: 1, stdout: "", stderr });
  });

  for (const name of proxySubcommands) {
    it.each([
      [["--listen-addr=1", "start"]],
      [["--listen-addr", "1", "--insecure-discovery", "start", "--endpoints=a:1"]],
      [["--discovery-srv-name", "start", "start", "--listen-addr=1"]],
    ])(`takes flags of ${name} before the subcommand: %j`, async (words) => {
      expect(await run(name, ...words)).toEqual({ exit: 1, stdout: "", stderr: `Error: ${address}\n` });
    });

    it(`names an unknown flag of ${name} before the subcommand`, async () => {
      expect(await run(name, "--wrong", "start")).toMatchObject({
        exit: 1,
        stderr: expect.stringContaining("unknown flag: --wrong"),
      });
    });

    it(`lists the flags of ${name}`, async () => {
      const { stdout, exit } = await run(name, "start", "--help");
      expect(exit).toBe(0);
      expect(stdout).toContain(`etcd ${name} start [flags]`);
      expect(stdout).toMatch(/--listen-addr string +address to listen on \(default "127.0.0.1:23790"\)/);
    });

    it(`says that no members are written down for ${name}`, async () => {
      const reason = "error querying DNS SRV records for _etcd-client-ssl-x._tcp.example.com: no such host";
      const said = await run(name, "start", "--discovery-srv=example.com", "--discovery-srv-name=x");
      expect(said).toEqual({ exit: 1, stdout: "", stderr: `Error: ${reason}\n` });
    });
  }
});
