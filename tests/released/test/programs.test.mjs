import { execFile, spawn } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { MemberProcess } from "@quorate/tests-harness";
import { afterAll, beforeAll, describe, expect, it } from "vitest";

const run = promisify(execFile);
const directory = join(import.meta.dirname, "../programs");
const programs = readdirSync(directory).filter((name) => name.endsWith(".ts"));
const outputOf = (name) => readFileSync(join(directory, "output", name.replace(".ts", ".txt")), "utf8");

/** Log lines say when they were written. */
const timeless = (text) => text.replaceAll(/"ts":"[^"]*"/g, '"ts":""');

/** A server: it runs until it is ended. */
const serving = ["transport.ts"];

describe("a program written against 1c6f62c", () => {
  let member;
  beforeAll(async () => {
    member = await MemberProcess.launch();
  });
  afterAll(() => member.dispose());

  for (const name of programs.filter((one) => !serving.includes(one))) {
    it(`prints the same: ${name}`, async () => {
      const env = { ...process.env, ENDPOINTS: `http://127.0.0.1:${member.clientPort}` };
      const { stdout } = await run(process.execPath, [name], { cwd: directory, env });
      expect(timeless(stdout)).toBe(timeless(outputOf(name)));
    });
  }

  for (const name of serving) {
    it(`serves: ${name}`, async () => {
      const child = spawn(process.execPath, [name], { cwd: directory, stdio: ["ignore", "pipe", "inherit"] });
      try {
        const [first] = await new Promise((resolve, reject) => {
          child.stdout.once("data", (...data) => resolve(data));
          child.once("close", (code) => reject(new Error(`ended with ${code}`)));
        });
        expect(String(first)).toBe(outputOf(name));
      } finally {
        child.kill();
      }
    });
  }
});
