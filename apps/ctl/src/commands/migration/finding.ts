/** One line of `migration check`, which tests whether Quorate members can replace those of an etcd cluster. */
export type Finding = Readonly<{
  check:
    | "versions"
    | "health"
    | "hashes"
    | "v2-keys"
    | "alarms"
    | "quota"
    | "authentication"
    | "certificates"
    | "peers"
    | "behaviour";
  result: "ok" | "note" | "warning" | "unsafe";
  message: string;
  /** The etcd release to which an upgrade resolves the finding. */
  upgrade?: string;
}>;
