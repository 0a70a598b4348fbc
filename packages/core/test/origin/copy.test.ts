import { expect, it } from "vitest";
import { type MemberIdentity, isCopy } from "../../src/origin/copy.js";

const at = (name: string, ...peerURLs: string[]): MemberIdentity => ({ name, peerURLs });
const [owner, others] = [at("b", "B", "B2"), [at("a", "A"), at("c", "C")]];

it.each<[string, MemberIdentity, MemberIdentity, readonly MemberIdentity[], boolean]>([
  ["its own settings", owner, owner, others, false],
  ["a new name", at("x", "B"), owner, others, false],
  ["a new URL", at("b", "X"), owner, others, false],
  ["the URL of a member that it replaces", at("b", "C"), owner, others, false],
  ["a new name and URL, for the only member", at("x", "X"), owner, [], false],
  ["a new URL before its first start", at("b", "X"), at("", "B"), others, false],
  ["another member's settings", at("c", "C"), owner, others, true],
  ["the settings of a member that was added after the copy", at("x", "X"), owner, others, true],
  ["another member's settings, before any has started", at("c", "C"), at("", "B"), [at("", "C")], true],
  ["the settings with which the copy has already published its name", at("c", "C"), at("c", "B"), others, true],
])("judges a start with %s", (_, settings, listed, rest, expected) => {
  expect(isCopy(settings, listed, rest)).toBe(expected);
});
