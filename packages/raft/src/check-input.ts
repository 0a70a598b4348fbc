// Run-time checks of the arguments that the driver (the code that runs a `RaftNode`) passes in. A member ID that is a
// number instead of a bigint equals no other ID, so such a cluster would wait forever without an error.
import { checkBytes, checkType, type MemberId } from "@quorate/common";
import { checkArray, checkOneOf } from "@quorate/common/internal";
import type { ConfChange } from "./conf-change.js";
import type { RaftOptions, RaftPorts } from "./raft-options.js";

export function checkMember(member: MemberId, name: string): void {
  checkType(member, name, "bigint");
}

export function checkStart(options: RaftOptions, ports: RaftPorts): void {
  checkType(options, "options", "object");
  checkMember(options.id, "options.id");
  checkType(ports?.random?.integer, "ports.random.integer", "function");
  checkType(ports.log, "ports.log", "object");
  const { start } = options;
  checkOneOf(start?.kind, "options.start.kind", ["restart", "bootstrap"]);
  if (start.kind === "bootstrap") {
    checkArray(start.peers, "options.start.peers");
    for (const peer of start.peers) {
      checkMember(peer?.member, "the member of a peer");
      checkBytes(peer.context, "the context of a peer");
    }
    return;
  }
  checkType(start.confState, "options.start.confState", "object");
  for (const list of memberLists) {
    checkArray(start.confState[list], `options.start.confState.${list}`);
    for (const member of start.confState[list]) checkMember(member, `a member in confState.${list}`);
  }
}

const memberLists = ["voters", "learners"] as const;

export function checkConfChange(change: ConfChange): void {
  checkOneOf(change?.version, "change.version", [1, 2]);
  checkBytes(change.context, "change.context");
  if (change.version === 2) {
    checkArray(change.changes, "change.changes");
    checkOneOf(change.transition, "change.transition", ["auto", "implicit", "explicit"]);
  }
  for (const one of change.version === 1 ? [change.change] : change.changes) {
    checkOneOf(one?.kind, "the kind of a change", ["add-voter", "add-learner", "remove", "update"]);
    checkMember(one.member, "the member of a change");
  }
}
