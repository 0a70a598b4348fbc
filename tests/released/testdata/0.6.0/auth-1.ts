import { createAuth } from "@quorate/auth";

const auth = createAuth(); // denies everything that has not been granted
auth.addRole("reader");
auth.grantPermission("reader", "read", { prefix: "docs/" });
await auth.addUser("ann", "correct horse", { roles: ["reader"] });

const token = await auth.login("ann", "correct horse"); // rejects a wrong password
console.log(auth.can(token, "read", "docs/1"), auth.can(token, "write", "docs/1")); // true false
auth.enforce(token, "read", { prefix: "docs/" }); // throws if it is denied

const saved = auth.save(); // JSON text, for a file or a database
console.log(createAuth({ saved }).users());
