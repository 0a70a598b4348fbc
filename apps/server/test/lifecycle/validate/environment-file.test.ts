import { expect, it } from "vitest";
import { parseEnvironmentFile } from "../../../src/lifecycle/validate/environment-file.js";

// The values are those that systemd reads from these files.
it.each([
  ["  A = b  c \t\r\n", "b  c"],
  ["# A=x\n;A=y\nA=old\nA=b", "b"],
  ["A='b\\\n\"c'", 'b\\\n"c'],
  ['A="b\\"\\\\\\n\\\nc"', 'b"\\\\nc'],
  ["A=\"b\" 'c' d'e'", "bcd'e'"],
  ["A=b,\\\n  c\\ \\\\", "b,  c \\"],
  ["A=b=c#d", "b=c#d"],
  ["\ufeff# ETCD_NAME=x\nA=b\n\x1a", "b"],
])("reads %j", (text, value) => {
  const { assignments, ...findings } = parseEnvironmentFile(Buffer.from(text));
  expect(new Map(assignments.map(({ name, value }) => [name, value]))).toEqual(new Map([["A", value]]));
  expect(findings).toEqual({ errors: [], warnings: [] });
});

it.each<[string, BufferEncoding, "errors" | "warnings", string]>([
  ["\nexport ETCD_NAME=a", "utf8", "errors", 'line 2: systemd ignores ETCD_NAME; remove the word "export"'],
  ["\ufeffETCD_NAME=a", "utf8", "errors", "remove the byte-order mark"],
  ["ETCD_NAME: a", "utf8", "errors", 'it has no "="'],
  ['ETCD_NAME="a\nB=c', "utf8", "errors", "line 1: a quote is not closed"],
  ["ETCD_NAME=a", "utf16le", "errors", "save the file as UTF-8"],
  ["# \u00fc\nETCD_NAME=\u00fc", "latin1", "errors", "line 2: systemd cannot read it"],
  ["ETCD_NAME=a # first", "utf8", "warnings", "takes the comment as a part of the value of ETCD_NAME"],
  ["# old \\\nETCD_NAME=a", "utf8", "errors", "line 2: systemd before version 254 takes this line"],
  ['ETCD_NAME="a\nETCD_AUTO_TLS="true"', "utf8", "errors", "line 2: systemd takes ETCD_AUTO_TLS as a part of"],
  ["ETCD_NAME=a \\\nGO_DEBUG=1", "utf8", "errors", "line 2: systemd takes an assignment as a part of"],
  ['Environment="ETCD_AUTO_TLS=true"', "utf8", "errors", "belongs in a unit file"],
  ["export AWS_REGION=a", "utf8", "warnings", 'line 1: systemd ignores this line; remove the word "export"'],
  ["ETCD_NAME=$(hostname)", "utf8", "warnings", "does not expand"],
  ["ETCD_NAME=\uffff", "utf8", "errors", "systemd cannot read it"],
])("reports %j in %s", (text, encoding, kind, message) => {
  expect(parseEnvironmentFile(Buffer.from(text, encoding))[kind]).toEqual([expect.stringContaining(message)]);
});

it.each([
  "ETCD_INITIAL_CLUSTER=ETCD_1=http://a:1,NODE_2=http://b:1,\\\n  NODE_3=http://c:1",
  '#ETCD_JOIN=http://a:1\n# Set "ETCD_NAME=a" here.\n# --name \\\n# --data-dir',
  "OTEL_RESOURCE_ATTRIBUTES=A_B=1,C_D=2\nMALLOC_ARENA_MAX=1\nAWS_REGION=a\nETCDCTL_ENDPOINTS=a:1\nGOMAXPROCS=2\nTZ=UTC",
])("finds nothing wrong with %j", (text) => {
  expect(parseEnvironmentFile(Buffer.from(text))).toMatchObject({ errors: [], warnings: [] });
});
