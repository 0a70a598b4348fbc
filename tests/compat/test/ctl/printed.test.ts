import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { realProcessIo, rootCommand, runCommandLine, type ProcessIo } from "@quorate/ctl";
import { ResponseHeader } from "@quorate/proto";
import { describe, expect, it } from "vitest";
import { parseCtlCase } from "../../src/ctl/ctl-case.js";
import { Names } from "../../src/ctl/names.js";
import { foldHelp, foldUsage, normalise, normaliseWanted, withoutLogs } from "../../src/ctl/normalise.js";
import { testdata } from "../replay/expectations.js";

// Recorded cases run the same commands in every form. The protobuf form is the member's answer itself: given that answer, the
// other forms have to be what etcdctl printed. So the texts are tested without a member, and none of them is our own.

const directory = join(testdata, "ctl");
const forms = ["simple", "json", "fields", "table"];
const subjects = readdirSync(directory).flatMap((file) => /^(.+)-protobuf\.json$/.exec(file)?.[1] ?? []);
/** Watches answer on a stream that goes on; the replay beside real members compares them. */
const streams = new Set(["watch"]);

type Step = { readonly argv: readonly string[]; readonly stdin?: string } & Parameters<typeof normaliseWanted>[0];

function stepsOf(subject: string, form: string): readonly Step[] {
  const path = join(directory, `${subject}-${form}.json`);
  if (!readdirSync(directory).includes(`${subject}-${form}.json`)) return [];
  return parseCtlCase(readFileSync(path, "utf8")).steps as readonly Step[];
}

const recordedHeader = /^<header revision=(\d+)>([0-9a-f]*)$/;

/** The answer that the protobuf form has printed, with ids of our own in its header. */
function responseOf({ stdout_hex: hex = "" }: Step): Uint8Array | undefined {
  const [, revision, rest = ""] = recordedHeader.exec(hex) ?? [];
  if (revision === undefined) return undefined;
  const ids = { clusterId: 14841639068965178418n, memberId: 10276657743932975437n, raftTerm: 2n };
  const header = ResponseHeader.encode({ ...ids, revision: BigInt(revision) });
  return Buffer.concat([Buffer.of(0x0a, header.length), header, Buffer.from(rest, "hex")]);
}

async function print(argv: readonly string[], stdin: string, response: Uint8Array) {
  const out: Buffer[] = [];
  const err: Buffer[] = [];
  const into = (list: Buffer[]) => ({ write: (chunk: string | Uint8Array) => void list.push(Buffer.from(chunk)) });
  const silent = { pause() {}, resume() {}, cancel() {}, send() {}, endSending() {} };
  const io: ProcessIo = {
    ...realProcessIo("etcdctl"),
    env: {},
    stdin: {
      isTerminal: false,
      all: async () => Buffer.from(stdin),
      async *lines() {
        yield* stdin.split(/(?<=\n)/).filter((line) => line !== "");
      },
    },
    stdout: into(out),
    stderr: into(err),
    openTransport: () => ({
      unary: async () => ({ kind: "answer", message: response }),
      serverStream: () => silent,
      bidi: () => silent,
      close() {},
    }),
  };
  const exit = await runCommandLine(rootCommand("etcdctl"), argv, io);
  return { exit, stdout: Buffer.concat(out).toString(), stderr: Buffer.concat(err).toString() };
}

describe("an answer is printed as etcdctl prints it", () => {
  for (const subject of subjects.filter((one) => !streams.has(one))) {
    const responses = stepsOf(subject, "protobuf").map(responseOf);
    for (const form of forms) {
      for (const [index, step] of stepsOf(subject, form).entries()) {
        const response = responses[index];
        if (response === undefined || step.argv === undefined) continue;
        const [, ...argv] = step.argv.filter((word) => !word.startsWith("--endpoints="));
        it(`${argv.join(" ")} (step ${index} of ${subject}-${form})`, async () => {
          const printed = await print(argv, step.stdin ?? "", response);
          const reading = { program: "etcdctl", volatile: step.volatile ?? [], names: new Names() } as const;
          expect({
            exit: printed.exit,
            stdout: foldHelp(normalise(printed.stdout, reading)),
            stderr: foldUsage(normalise(withoutLogs(printed.stderr), reading)),
          }).toEqual({ exit: step.exit, ...normaliseWanted(step, reading) });
        });
      }
    }
  }
});
