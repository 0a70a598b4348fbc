import { describe, expect, it } from "vitest";
import { readFlags } from "../../src/proxy/flags/flag-table.js";
import { gatewayFlags, grpcProxyFlags } from "../../src/proxy/flags/flags.js";

describe("readFlags", () => {
  it("reads values behind a sign or as the next word, over the defaults", () => {
    const words = ["--endpoints=a:1, b:2", "--endpoints", "c:3", "--retry-delay", "2m", "--insecure-discovery"];
    expect(readFlags(words, gatewayFlags)).toMatchObject({
      kind: "values",
      values: {
        endpoints: ["a:1", "b:2", "c:3"],
        "retry-delay": 120_000,
        "insecure-discovery": true,
        "listen-addr": "127.0.0.1:23790",
      },
    });
  });

  const wrong: [string, string[], string][] = [
    ["a flag that does not exist", ["--nosuch"], "unknown flag: --nosuch"],
    ["a flag without its value", ["--listen-addr"], "flag needs an argument: --listen-addr"],
    ["a word that is no flag", ["--debug", "false"], '"false" is not a flag'],
    ["a flag that is nearly one", ["--endpoint", "a:1"], "unknown flag: --endpoint (did you mean --endpoints?)"],
    [
      "all mistakes at once",
      ["--nosuch=1", "--listen-addr"],
      "unknown flag: --nosuch; flag needs an argument: --listen-addr",
    ],
    ["one dash", ["-debug"], '"-debug" is not a flag'],
    [
      "a sign where there is none",
      ["--self-signed-cert-validity=-1"],
      'invalid argument "-1" for "--self-signed-cert-validity" flag: strconv.ParseUint: parsing "-1": invalid syntax',
    ],
    [
      "a number of more than 32 bits",
      ["--max-concurrent-streams=4294967296"],
      'invalid argument "4294967296" for "--max-concurrent-streams" flag: strconv.ParseUint: parsing "4294967296": value out of range',
    ],
    [
      "a number that is none",
      ["--resolver-ttl=x"],
      'invalid argument "x" for "--resolver-ttl" flag: strconv.ParseInt: parsing "x": invalid syntax',
    ],
  ];
  for (const [title, words, message] of wrong) {
    it(`refuses ${title}`, () => expect(readFlags(words, grpcProxyFlags)).toEqual({ kind: "wrong", message }));
  }
});
