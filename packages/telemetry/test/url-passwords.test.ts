import { expect, it } from "vitest";
import { hideUrlPasswords } from "../src/url-passwords.js";

it.each(["secret", "1234", "a/b", "a,b", "a@b", 'a"b', "a\\", "a:b#c?"])("hides the password %s", (password) => {
  const line = (shown: string) =>
    JSON.stringify({ join: `http://a:1,https://me@corp:${shown}@b:2,http://c:3`, by: "x@y" });
  expect(hideUrlPasswords(line(password))).toBe(line("***"));
});

it.each(["http://a:1/x@y", "http://user@a:1", "http://[::1]:1/@", "http://a:1 me@b", "http://a:1,n@m=http://b:2"])(
  "leaves %s unchanged",
  (text) => expect(hideUrlPasswords(text)).toBe(text),
);
