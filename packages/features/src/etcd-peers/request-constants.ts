/** The paths of the requests that etcd members send to each other. */
export const etcdRequestPaths = {
  renew: "/leases",
  timeToLive: "/leases/internal",
  hashKv: "/members/hashkv",
  /** The learner's decimal id follows. */
  promote: "/members/promote/",
} as const;

/** An error as etcd's peer port reports it. The text must be exact, since etcd's members compare it. */
export type EtcdRejection = Readonly<{ code: string; status: number; text: string }>;

/** Matched by substring, so a text that contains another must come before it. */
export const promoteRejections: readonly EtcdRejection[] = [
  {
    code: "server/learner-not-ready",
    status: 412,
    text: "etcdserver: can only promote a learner member which is in sync with leader",
  },
  { code: "server/member-not-learner", status: 412, text: "membership: can only promote a learner member" },
  { code: "server/member-not-found", status: 404, text: "membership: ID not found" },
  { code: "server/member-removed", status: 404, text: "membership: ID removed" },
  {
    code: "server/not-enough-started",
    status: 500,
    text: "etcdserver: re-configuration failed due to not enough started members",
  },
];

export const hashRejections: readonly EtcdRejection[] = [
  { code: "mvcc/compacted", status: 400, text: "mvcc: required revision has been compacted" },
  { code: "mvcc/future-revision", status: 400, text: "mvcc: required revision is a future revision" },
];

export const leaseNotFound = "lease not found";
