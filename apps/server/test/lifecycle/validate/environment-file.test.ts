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
  expect(parseEnvironmentFile(Buffer.from(text))).toEqual({
    variables: new Map([["A", value]]),
    errors: [],
    warnings: [],
  });
});

it.each<[string, BufferEncoding, "errors" | "warnings", string]>([
  ["\nexport ETCD_NAME=a", "utf8", "errors", 'line 2: systemd ignores ETCD_NAME; remove the word "export"'],
  ["\ufeffETCD_NAME=a", "utf8", "errors", "remove the byte-order mark"],
  ["ETCD_NAME: a", "utf8", "errors", 'it has no "="'],
  ['ETCD_NAME="a\nB=c', "utf8", "errors", "line 1: a quote is not closed"],
  ["ETCD_NAME=a", "utf16le", "errors", "save the file as UTF-8"],
  ["# \u00fc\nETCD_NAME=\u00fc", "latin1", "errors", "line 2: systemd cannot read it"],
  ["ETCD_NAME=a # first", "utf8", "warnings", "takes the comment as a part of the value of ETCD_NAME"],
  ["# old \\\nETCD_NAME=a", "utf8", "warnings", "continues this comment"],
])("reports %j in %s", (text, encoding, kind, message) => {
  expect(parseEnvironmentFile(Buffer.from(text, encoding))[kind]).toEqual([expect.stringContaining(message)]);
});
