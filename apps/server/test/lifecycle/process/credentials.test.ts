import { randomBytes } from "node:crypto";
import { findFreePort, MemberProcess, until } from "@quorate/tests-harness";
import { expect, it } from "vitest";

const password = randomBytes(12).toString("hex");

it.each(["", "/x"])("the output has no password of a --join URL that ends in '%s'", async (ending) => {
  const url = `http://root:${password}${ending}@127.0.0.1:${await findFreePort()}`;
  await using member = await MemberProcess.prepare({
    flags: [`--join=${url}`, "--initial-cluster="],
    explained: ["exit", /^/],
  });
  member.start();
  await until("a failed attempt", () => !member.isRunning || /"warn".*root:\*\*\*@/.test(member.log));
  expect(member.log).toContain("root:***@");
  expect(member.log).not.toContain(password);
});

it("logs, metrics, traces and debug pages have no password or token", async () => {
  const slow = ["--warning-unary-request-duration=1ns", "--warning-apply-duration=1ns"];
  await using member = await MemberProcess.launch({ flags: ["--log-level=debug", "--bcrypt-cost=4", ...slow] });
  let token = "";
  const send = async (path: string, body?: object) => {
    const headers = token === "" ? {} : { authorization: token };
    const response = await fetch(
      member.clientUrl + path,
      body && { method: "POST", headers, body: JSON.stringify(body) },
    );
    expect(response.status, path).toBe(200);
    return response.text();
  };
  await send("/v3/auth/user/add", { name: "root", password });
  await send("/v3/auth/user/changepw", { name: "root", password });
  await send("/v3/auth/user/grant", { user: "root", role: "root" });
  await send("/v3/auth/enable", {});
  token = JSON.parse(await send("/v3/auth/authenticate", { name: "root", password })).token;
  await send("/v3/kv/put", { key: "YQ==" });
  const pages = ["/metrics?quorate", "/debug/vars"].map((path) => send(path));
  const reports = ["traces", "usage/top", "diagnosis"].map((name) => send(`/quorate/v1/${name}`, {}));
  const output = (await Promise.all([...pages, ...reports])).join() + member.log;
  expect(output).toContain("Auth/Authenticate");
  for (const secret of [password, token.slice(0, token.indexOf("."))]) expect(output).not.toContain(secret);
});
