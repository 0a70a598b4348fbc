import {
  AuthEnableResponse,
  AuthRoleAddResponse,
  AuthUserAddRequest,
  AuthUserAddResponse,
  AuthUserGrantRoleResponse,
} from "@quorate/proto";
import { describe, expect, it } from "vitest";
import { runFake } from "../../fake-process-io.js";
import { header } from "../../fake-responses.js";

const noRole = { status: 9, message: "etcdserver: root user does not have root role", wasSent: true };

describe("auth enable", () => {
  it("gives the user root its role and tries again", async () => {
    let tries = 0;
    const run = await runFake(["auth", "enable"], {
      answers: {
        "/etcdserverpb.Auth/AuthEnable": () => (tries++ === 0 ? noRole : AuthEnableResponse.encode({ header })),
        "/etcdserverpb.Auth/RoleAdd": () => AuthRoleAddResponse.encode({ header }),
        "/etcdserverpb.Auth/UserGrantRole": () => AuthUserGrantRoleResponse.encode({ header }),
      },
    });
    expect(run).toMatchObject({ exitCode: 0, stdout: "Authentication Enabled\n" });
    const asked = run.requests.map(({ path }) => path.split("/")[2]);
    expect(asked).toEqual(["AuthEnable", "RoleAdd", "UserGrantRole", "AuthEnable"]);
  });
});

describe("a password or name that cannot be stored as it was given", () => {
  const [empty, notText] = ["empty password", "the password is not UTF-8 text"];
  const fromInput = (verb: string) => ["user", verb, "a", "--interactive=false"];
  it.each<[argv: string[], settings: { stdin?: string; passwords?: string[] }, message: string]>([
    [fromInput("add"), { stdin: "" }, empty],
    [fromInput("add"), { stdin: "\n" }, empty],
    [fromInput("passwd"), { stdin: " \r\n" }, empty],
    [["user", "add", "a:"], {}, empty],
    [["user", "add", "a", "--new-user-password="], { passwords: ["b", "b"] }, empty],
    [["user", "add", "a:b\udcfc"], {}, notText],
    [["user", "add", "a", "--new-user-password=b\ufffd"], {}, notText],
    [fromInput("passwd"), { stdin: "b\0c\0\n" }, notText],
    [["user", "passwd", "a"], { passwords: ["b\udcfc", "b\udcfc"] }, notText],
    [
      ["user", "add", "a", "--no-password", "--new-user-password=b"],
      {},
      "--no-password and --new-user-password exclude each other",
    ],
    [["get", "k", "--user=a:b\udcfc"], {}, notText],
    [["user", "delete", "m\udcfcller"], {}, "the name is not UTF-8 text"],
    [["user", "grant-role", "a", "b\udcfcro"], {}, "the role is not UTF-8 text"],
  ])("is refused: %j with %j", async (argv, settings, message) => {
    expect(await runFake(argv, settings)).toMatchObject({ exitCode: 128, stderr: `Error: ${message}\n`, requests: [] });
  });
});

it.each(["-password=hunter2", "-user=root:hunter2", "---auth-jwt-token=hunter2"])(
  "hides the value of %s",
  async (word) => {
    expect((await runFake(["get", "k", word])).stderr).toContain(word.replace("hunter2", "***"));
  },
);

describe("user add", () => {
  const cases: [argv: string[], stdin: string, wanted: { name: string; password: string; noPassword: boolean }][] = [
    [["a:b:c"], "", { name: "a", password: "b:c", noPassword: false }],
    [["a", "--interactive=false"], "secret word\n", { name: "a", password: "secret word", noPassword: false }],
    [
      ["a", "--interactive=false"],
      "\ufeff pä\u00a0ss\t\r\n",
      { name: "a", password: " pä\u00a0ss\t", noPassword: false },
    ],
    [["a:b", "--no-password"], "", { name: "a:b", password: "", noPassword: true }],
    [["a:b", "--new-user-password=c"], "", { name: "a:b", password: "c", noPassword: false }],
  ];
  for (const [argv, stdin, wanted] of cases) {
    it(`reads ${JSON.stringify(argv)} with ${JSON.stringify(stdin)}`, async () => {
      const run = await runFake(["user", "add", ...argv], {
        stdin,
        answers: { "/etcdserverpb.Auth/UserAdd": () => AuthUserAddResponse.encode({ header }) },
      });
      const { name, password, options } = AuthUserAddRequest.decode(run.requests[0]?.message ?? new Uint8Array());
      expect({ name, password, noPassword: options?.noPassword ?? false }).toEqual(wanted);
      expect(run.stdout).toBe(`User ${wanted.name} created\n`);
    });
  }
});
