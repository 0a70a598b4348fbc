// The checks of a secure cluster through npm's etcd3. Arguments: client URLs, file of the authority, user, password, lifetime of an unused token in seconds.
import { once } from "node:events";
import { createInterface } from "node:readline";
import { Etcd3, isRecoverableError } from "etcd3";
import { etcd3Tls } from "../etcd3-tls.js";

const [urls = "", authority = "", user = "", password = "", tokenTtl = ""] = process.argv.slice(2);
const checkWithinMs = 90_000;
const prefix = `${user}/`;
const input = createInterface({ input: process.stdin });

const connect = (secret: string) =>
  new Etcd3({
    ...etcd3Tls(urls, authority),
    auth: { username: user, password: secret },
  });
const client = connect(password);
const pause = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));

async function check(name: string, run: () => Promise<void>): Promise<void> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<never>((_resolve, reject) => {
    timer = setTimeout(() => reject(new Error(`not within ${checkWithinMs} ms`)), checkWithinMs);
  });
  try {
    await Promise.race([run(), late]);
    console.log(`ok ${name}`);
  } catch (error) {
    console.log(`FAILED ${name}: ${String(error).replaceAll("\n", " ")}`);
  }
  clearTimeout(timer);
}

async function next(): Promise<void> {
  const line = once(input, "line");
  console.log("next");
  await line;
}

function expectEqual(is: unknown, wanted: unknown): void {
  if (is !== wanted) throw new Error(`${is} instead of ${wanted}`);
}

async function expectRejection(call: Promise<unknown>, words: string): Promise<void> {
  const response = await call.then(
    () => "no error",
    (error) => String(error),
  );
  if (!response.includes(words)) throw new Error(`${response} instead of ${words}`);
}

/** The client leaves it to its user to try again when the member that it asked is gone. */
async function withRetries<T>(call: () => Promise<T>): Promise<T> {
  for (const until = performance.now() + checkWithinMs; ; await pause(100)) {
    try {
      return await call();
    } catch (error) {
      if (!(error instanceof Error) || !isRecoverableError(error) || performance.now() > until) throw error;
    }
  }
}

await check("put and get", async () => {
  await client.put(`${prefix}a`).value("1");
  expectEqual(await client.get(`${prefix}a`), "1");
});
await check("txn", async () => {
  const key = `${prefix}txn`;
  for (const isFirst of [true, false]) {
    const { succeeded } = await client
      .if(key, "Version", "==", 0)
      .then(client.put(key).value("made"))
      .else(client.get(key))
      .commit();
    expectEqual(succeeded, isFirst);
  }
});
await check("permission denied", () => expectRejection(client.put("elsewhere").value("1").exec(), "permission denied"));
await check("wrong password", async () => {
  const stranger = connect("wrong");
  await expectRejection(stranger.get(`${prefix}a`).exec(), "authentication failed, invalid user ID or password");
  stranger.close();
});
await check("lock", async () => {
  const held = await client.lock(`${prefix}lock`).acquire();
  await expectRejection(client.lock(`${prefix}lock`).acquire(), "lock");
  await held.release();
  await (await client.lock(`${prefix}lock`).acquire()).release();
});
await check("election", async () => {
  const election = client.namespace(prefix).election("election", 30);
  const one = await election.campaign("one").wait();
  expectEqual(await election.leader(), "one");
  const two = election.campaign("two");
  const elected = two.wait();
  await one.resign();
  await elected;
  expectEqual(await election.leader(), "two");
  await two.resign();
});

const events: string[] = [];
/**
 * The client opens a lost stream again by itself, but with its old token. A member that has forgotten the token cancels the
 * watch, after which this client object opens no other: the application goes on with another one, from the revision after
 * the last event.
 */
async function watch(revision: bigint): Promise<void> {
  let next = revision;
  const watcher = await connect(password).watch().prefix(`${prefix}watched/`).startRevision(String(next)).create();
  watcher.on("put", ({ value, mod_revision }) => {
    next = BigInt(mod_revision) + 1n;
    events.push(value.toString());
  });
  watcher.on("error", (error) => {
    console.log(`the watch is opened again after: ${error.message}`);
    void reopen(next);
  });
}

async function reopen(revision: bigint): Promise<void> {
  try {
    await watch(revision);
  } catch (error) {
    console.log(`the watch was refused: ${error}`);
    setTimeout(() => void reopen(revision), 100);
  }
}
const { header } = await client.get(`${prefix}a`).exec();
await watch(BigInt(header.revision) + 1n);
const lease = client.lease(20);
const losses: unknown[] = [];
lease.on("lost", (error) => losses.push(error));
await lease.put(`${prefix}held`).value("1");

async function putAndHear(value: string): Promise<void> {
  await withRetries(() => client.put(`${prefix}watched/${value}`).value(value).exec());
  // A put that was tried again may have been carried out twice.
  while (events.shift() !== value) await pause(20);
}

for (const member of ["1", "2", "3"]) {
  await next(); // this member is killed
  await check(`watch without member ${member}`, () => putAndHear(member));
  await next(); // it is back
}
await pause((Number(tokenTtl) + 3) * 1000); // members look for expired tokens once a second
await check("expired token", () => putAndHear("late"));
await check("lease kept alive", async () => {
  expectEqual(losses.join(), "");
  expectEqual(await withRetries(() => client.get(`${prefix}held`).string()), "1");
});
process.exit(0); // the client keeps its connections for a while
