export { describeClient } from "./describe-client.js";
export { ResponseMemory } from "./response-memory.js";
