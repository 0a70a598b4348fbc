export { ForwardedProposals } from "./forwarded-proposals.js";
export { Proposals } from "./proposals.js";
export type { ValueChange } from "./value-changes.js";
