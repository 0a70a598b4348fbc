// Error codes are part of the released interface. In JavaScript, because a compiler would refuse these calls.
import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { expect, it, onTestFinished } from "vitest";

// Node loads the built packages much faster than Vitest transforms them.
const require = createRequire(import.meta.url);
const { systemCodeOf } = require("@quorate/common/internal");
const { openKeyValueStore } = require("@quorate/mvcc");
const { codecOf, PutRequest } = require("@quorate/proto");
const { openLog } = require("@quorate/wal");

it("every exported error class has a code", () => {
  const names = readdirSync(new URL("../../../packages", import.meta.url)).filter(
    (name) => !require(`../../../packages/${name}/package.json`).private,
  );
  const modules = names.map((name) => require(`@quorate/${name}`));
  const classes = modules.flatMap(Object.values).filter((value) => value?.prototype instanceof Error);
  expect(classes.map(({ name }) => name)).toContain("WalError");
  for (const Class of classes) {
    const special = {
      ReplicaError: ["test/code"],
      GrpcError: [5, "test"],
      PeerError: [{ code: "peer/timeout", member: 1n }],
    };
    const error = new Class(...(special[Class.name] ?? [{ code: "test/code" }]));
    expect(error.code, Class.name).toMatch(/^[a-z]+\/[a-z-]+$/);
    expect(systemCodeOf(error)).toBeUndefined();
  }
});

it("failures and wrong arguments keep their class and code", async () => {
  const directory = mkdtempSync(`${tmpdir()}/codes-`);
  const log = await openLog(`${directory}/log`);
  const store = openKeyValueStore(`${directory}/db`);
  onTestFinished(async () => {
    await Promise.all([log.close(), store.close()]);
    rmSync(directory, { recursive: true });
  });
  for (const [name, code, call] of [
    ["WalError", "wal/locked", () => openLog(`${directory}/log`)],
    ["TypeError", "argument/invalid", () => log.append("a", "b")],
    ["MvccError", "mvcc/future-revision", () => store.get("a", { revision: 9 })],
    ["TypeError", "argument/invalid", () => store.put("a", 1)],
    ["RangeError", "argument/out-of-range", () => store.list("", { limit: 0 })],
    ["ProtoError", "proto/malformed", () => PutRequest.decode(Uint8Array.of(10, 9))],
    ["RangeError", "argument/out-of-range", () => codecOf("none")],
  ]) {
    await expect(Promise.resolve().then(call)).rejects.toMatchObject({ name, code });
  }
});
