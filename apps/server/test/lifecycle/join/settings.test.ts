import { describe, expect, it } from "vitest";
import { readConfig } from "../../../src/config/read-config.js";

const runtime = { version: "v24", platform: "linux", architecture: "x64" };
const read = (argv: string[], environment = {}, file = "") =>
  readConfig({ argv, environment, runtime, readFile: () => Buffer.from(file) });
const errorOf = (result: ReturnType<typeof read>) => result.kind === "exit" && result.lines.at(-1)?.fields?.error;

describe("the settings of a join", () => {
  it("leave out the member's own URL, and imply no initial cluster", () => {
    const result = read(["--name=m3"], { ETCD_JOIN: "https://a:2379,http://localhost:2379" });
    const join = { endpoints: [{ url: "https://a:2379", isSecure: true }] };
    expect(result).toMatchObject({ config: { bootstrap: { initialCluster: "", join } } });
  });

  it("come in pairs", () => {
    expect(errorOf(read(["--join-user=root"]))).toBe("--join-user and --join-password-file must be set together");
    expect(errorOf(read(["--join-key=key"]))).toBe("--join-cert and --join-key must be set together");
  });

  it("are not silently dropped beside a configuration file", () => {
    const environment = { ETCD_JOIN: "http://a:2379" };
    expect(errorOf(read(["--config-file=f"], environment, "name: m3"))).toContain("move it into the file");
    expect(read(["--config-file=f"], environment, "join: [http://b:2379]")).toMatchObject({
      config: { bootstrap: { join: { endpoints: [{ url: "http://b:2379" }] } } },
    });
  });
});
