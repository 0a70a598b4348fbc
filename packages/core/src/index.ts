export { type Core, type CoreView, openCore } from "./core.js";
export { MemberCore } from "./member-core.js";
export { RaftHooks } from "./raft-hooks.js";
