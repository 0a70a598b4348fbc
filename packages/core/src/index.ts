export { type Kernel, type KernelView, openKernel } from "./kernel.js";
export { MemberCore } from "./member-core.js";
export { RaftHooks } from "./raft-hooks.js";
