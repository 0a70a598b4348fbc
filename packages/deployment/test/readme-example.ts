import { parseEnvironmentFile } from "../src/index.js";

const { assignments, errors } = parseEnvironmentFile(Buffer.from("ETCD_NAME=m1\n"), { names: ["name"] });
console.log(assignments[0]?.value, errors.length); // m1 0
