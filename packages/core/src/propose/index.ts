export { ForwardedProposals } from "./forwarded-proposals.js";
export { Proposals } from "./proposals.js";
