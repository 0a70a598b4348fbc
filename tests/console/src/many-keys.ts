import { base64, type ConsoleCluster } from "./cluster.js";

const keysPerRequest = 1000;
const requestBytes = 1_000_000;
/** Some are on their way while others are applied. */
const requestsAtOnce = 4;

/** Flags of a member that takes so many keys in one request. */
export const largeRequests = [`--max-txn-ops=${keysPerRequest}`, "--unsafe-no-fsync"];

/** Writes keys that `nameOf` gives for each number. */
export async function putMany(
  cluster: ConsoleCluster,
  count: number,
  nameOf: (number: number) => string,
  bytes: string | Buffer = "value",
): Promise<void> {
  const value = base64(bytes);
  const perRequest = Math.min(keysPerRequest, Math.floor(requestBytes / bytes.length));
  const puts = async (first: number): Promise<void> => {
    if (first >= count) return;
    const numbers = Array.from({ length: Math.min(perRequest, count - first) }, (_, at) => first + at);
    const success = numbers.map((number) => ({ request_put: { key: base64(nameOf(number)), value } }));
    await cluster.call("kv/txn", { success });
    await puts(first + requestsAtOnce * perRequest);
  };
  await Promise.all(Array.from({ length: requestsAtOnce }, (_, at) => puts(at * perRequest)));
}
