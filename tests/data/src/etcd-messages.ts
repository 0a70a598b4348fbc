// The kinds of messages that etcd can send while a member or a link is faulty. The simulation and the random faults check them.

/** What a client has asked for, explicitly or by being the Go client, which repeats a refused request. */
export type Expectations = Readonly<{ retriesRefusals: boolean; wantsProgress: boolean; requiresLeader: boolean }>;

/** A watch response that has no events and neither creates nor cancels a watch. Every other kind is an error's text. */
export const progressNotification = "progress notification";
const rejection = "there is no connection available";
/** A restarted etcd member accepts no calls at all until it has a quorum. Quorate's keeps its port open for diagnosis, and says why. */
const notCaughtUp = "quorate: this member serves no data until it has caught up";
const noLeader = "etcdserver: no leader";

/** From etcd's `api/v3rpc/rpctypes/error.go`, apart from the errors of invalid requests. */
const faultErrors: ReadonlySet<string> = new Set([
  "context deadline exceeded",
  "etcdserver: request timed out",
  "etcdserver: request timed out, possibly due to previous leader failure",
  "etcdserver: request timed out, possibly due to connection lost",
  "etcdserver: request timed out, waiting for the applied index took too long",
  "etcdserver: leader changed",
  "etcdserver: too many requests",
  "etcdserver: server stopped",
  "etcdserver: invalid auth token",
  "etcdserver: mvcc: database space exceeded",
  "etcdserver: mvcc: required revision has been compacted",
]);

/** @returns those of the received kinds that etcd would not have sent to this client. The two refusals are the exceptions. */
export function findUnexpectedMessages(client: Expectations, received: Iterable<string>): string[] {
  const isExpected = (kind: string): boolean => {
    if (kind === progressNotification) return client.wantsProgress;
    if (kind === rejection) return client.retriesRefusals;
    if (kind.startsWith(notCaughtUp)) return true;
    return kind === noLeader ? client.requiresLeader : faultErrors.has(kind);
  };
  return [...new Set(received)].filter((kind) => !isExpected(kind));
}
