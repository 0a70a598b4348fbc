import { startMember } from "quorate";

const member = await startMember(); // free ports, a temporary directory, no log
const [endpoint] = member.endpoints; // like "http://127.0.0.1:41234"

const body = JSON.stringify({ key: btoa("greeting"), value: btoa("hello") });
const response = await fetch(`${endpoint}/v3/kv/put`, { method: "POST", body });
console.log((await response.json()).header.revision); // prints: 2

await member.stop();
