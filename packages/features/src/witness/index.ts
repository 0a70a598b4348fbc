export { assessWitness } from "./assess.js";
