import { clusterLines, internalLines, ownLines, raftLines } from "./layers/log-lines.js";

/** A deliberate difference. It names the outcomes of both servers, so that it excuses no third one. */
export type Rule = Readonly<{
  /** The mark `<!-- transcript: ROW -->` of the entry in tests/compat/differences.md that gives the reason. */
  row: string;
  name: RegExp;
  outcomes: (etcd: string, quorate: string) => boolean;
}>;

type Outcomes = Rule["outcomes"];
type Entry = readonly [name: RegExp, outcomes: Outcomes];

const matches = (text: string, pattern: string | RegExp): boolean =>
  typeof pattern === "string" ? text === pattern : pattern.test(text);
const are =
  (theirs: string | RegExp, ours: string | RegExp): Outcomes =>
  (etcd, quorate) =>
    matches(etcd, theirs) && matches(quorate, ours);
const apartFrom =
  (part: RegExp): Outcomes =>
  (etcd, quorate) =>
    etcd.replace(part, "") === quorate.replace(part, "");
const onlyEtcd = are(/^/, "absent");
const onlyQuorate = are("absent", /^/);
const zero = are(/^/, "0");
const more: Outcomes = (etcd, quorate) => Number(quorate) > Number(etcd);
const fewer: Outcomes = (etcd, quorate) => Number(quorate) < Number(etcd);
const anything: Outcomes = () => true;

const line = (text: string, aspect: string, outcomes: Outcomes): Entry => [
  new RegExp(`^log "${RegExp.escape(text)}": ${aspect}$`),
  outcomes,
];
const metric = (pattern: string, phases: string, outcomes: Outcomes): Entry => [
  new RegExp(`^metric ${pattern}.* \\((${phases})\\)$`),
  outcomes,
];

const entries: Readonly<Record<string, readonly Entry[]>> = {
  version: [[/(Maintenance\/Status|GET \/version).*: messages$/, apartFrom(/(?<="(version|etcdserver)":"3\.7\.)\d+/)]],
  "peer-routes": [
    [/GET \/(downgrade\/enabled|raft\/probing) of a peer.*: status$/, are(/ 200 /, / 404 /)],
    [/GET \/(downgrade\/enabled|raft\/probing) of a peer.*: (header|messages)/, anything],
    [/GET \/version of a peer.*: header X-Quorate-/, onlyQuorate],
  ],
  "health-service": [
    [/^grpc Health\/List .*: messages$/, apartFrom(/,\{"key":"\w+","value":\{"status":"SERVING"\}\}/g)],
  ],
  "malformed-json": [
    [/KV\/Put malformed .*: messages$/, are(/^\{"code":3,/, /^\{"code":3,"message":"malformed request body/)],
  ],
  "line-feed": [[/^http1 (Watch\/Watch|Maintenance\/Snapshot) .*: chunks$/, are("line, line feed, message", "line")]],
  "header-order": [[/^(http1|http2|websocket) .*: header order$/, anything]],
  "http1-connection": [
    [/^http1 .*: header Connection$/, are("absent", /^(keep-alive|close)$/)],
    [/in HTTP\/1\.0 .*: status$/, are("HTTP/1.0 200 OK", "HTTP/1.1 200 OK")],
  ],
  "content-length": [
    [/^http1 (GET \/(metrics|debug)|Maintenance\/Snapshot as user).*: header Content-Length$/, onlyQuorate],
    [/^http2 .*: header content-length$/, onlyQuorate],
    [/^http1 (GET \/(metrics|debug)|Maintenance\/Snapshot as user).*: (header Transfer-Encoding|chunks)$/, onlyEtcd],
  ],
  "http2-pages": [
    [/^http2 .*: header date$/, onlyEtcd],
    [/^http2 (HEAD|OPTIONS) .*: frames$/, are("HEADERS+END", "HEADERS DATA+END")],
  ],
  "tls-framing": [
    [/^tls (success|error): header (access-control-allow-|trailer$)/, onlyEtcd],
    [/^tls (success|error): header order$/, are(/ trailer$/, /^:status content-type( grpc-status grpc-message)?$/)],
    [/^tls success: trailer (order|grpc-message)$/, are(/^(grpc-status|absent)$/, /^(grpc-status grpc-message|)$/)],
    [/^tls error: frames$/, are("HEADERS HEADERS+END", "HEADERS+END")],
    [/^tls error: trailer /, onlyEtcd],
    [/^tls error: header grpc-/, onlyQuorate],
    [/^http[12] .*: header grpc-metadata-(access-control-allow-|trailer$)/i, onlyEtcd],
    [
      /^(http2 .*: header grpc-metadata-content-type|http1 POST \/v3beta.*: header Grpc-Metadata-Content-Type)$/,
      onlyEtcd,
    ],
  ],
  settings: [
    [/^settings: max-frame-size$/, are("1048576", "16384")],
    [/^settings: max-concurrent-streams$/, are(/^(absent|4294967295)$/, "2147483647")],
    [/^settings: initial-window-size$/, are(/^(absent|1048576)$/, "65536")],
    [/^settings: max-header-list-size$/, are(/^(absent|1048896)$/, "1048576")],
  ],
  "grpc-encoding": [
    [/^grpc content subtype: header content-type$/, are("application/grpc+proto", "application/grpc")],
    [/^grpc gzip: header (order|grpc-encoding)$/, apartFrom(/^(gzip|absent)$| grpc-encoding/)],
    [
      /^grpc unknown encoding: header (order|grpc-accept-encoding)$/,
      apartFrom(/^(gzip|absent)$| grpc-accept-encoding/),
    ],
  ],
  "malformed-calls": [
    [/^grpc (no|truncated) message: header grpc-status$/, are("2", "13")],
    [/^grpc no message: header grpc-message$/, are("EOF", /^cardinality violation/)],
    [/^grpc two messages: header grpc-status$/, are("absent", "13")],
    [/^grpc two messages: (frames|trailer|header (order|grpc-message))/, anything],
    [/^frames: (data on the connection|short ping)$/, are("end: closed", /^GOAWAY [16]$/)],
  ],
  shutdown: [[/^frames: shutdown$/, are(/^(GOAWAY 0|end: closed)$/, "RST_STREAM 0")]],

  "internal-metrics": [
    ...["rebalance", "spill", "write"].map((part) =>
      metric(`etcd_debugging_disk_backend_commit_${part}_`, "total", zero),
    ),
    metric("etcd_debugging_mvcc_index_compaction_pause_", "total", zero),
    metric("etcd_debugging_server_watch_send_loop_", "total", zero),
    metric("etcd_debugging_store_", "total", zero),
    metric('etcd_network_peer_received_bytes_total\\{From="0"', "total", zero),
    metric('etcd_server_request_duration_seconds_sum.*type="Cluster', "total", zero),
    metric("go_(gc_gogc|info|memstats_)", "total", zero),
  ],
  "range-total": [
    metric("etcd_mvcc_range_total", "errors", fewer),
    metric("etcd_server_range_duration_seconds_count", "rangeStream", zero),
  ],
  "refused-requests": [
    metric('etcd_server_request_duration_seconds_count\\{success="false"', "errors|leases|auth|maintenance", more),
    metric('etcd_server_request_duration_seconds_count\\{success="true"', "errors|leases|auth|maintenance", fewer),
    metric('etcd_server_apply_duration_seconds_count\\{op="Compaction"', "errors", anything),
    metric('etcd_server_apply_duration_seconds_count\\{op="AuthUserList",success="false"', "auth", more),
    metric("etcd_mvcc_hash_rev_duration_seconds_count", "maintenance", more),
    metric('(grpc_server_\\w+\\{.*grpc_method="Put"|etcd_server_client_requests_total)', "errors", more),
    metric("etcd_server_learner_promote_failures.*not found", "membership", anything),
  ],
  "lock-metrics": [
    // etcd also starts a session for each call and orphans it at once. Its first renewal sometimes wins that race.
    metric(
      "etcd_(mvcc_(range|txn)_total|server_(range|apply|request)_duration_seconds_count|debugging_lease_renewed_total)",
      "locks",
      anything,
    ),
  ],
  "applied-reads": [
    metric('etcd_server_apply_duration_seconds_count\\{op="(unknown|AuthUserGet|AuthRoleGet)"', "\\w+", more),
  ],

  "internal-lines": [
    ...internalLines.map((text) => line(text, "level", onlyEtcd)),
    ...clusterLines.map((text) => line(text, "level at a single member", onlyEtcd)),
  ],
  "raft-lines": [
    ...raftLines.map((text) => line(text, "level", onlyEtcd)),
    ...ownLines.map((text) => line(text, "level", onlyQuorate)),
  ],
  "log-fields": [
    line("restarting local member", "field commit-index", onlyEtcd),
    line("removed member", "field removed-remote-peer-(urls|is-learner)", onlyEtcd),
    line("established TCP streaming connection with remote peer", "field stream-(reader|writer)-type", onlyEtcd),
    [/^log .*: field (cluster|target)-version$/, apartFrom(/\.0\b/g)],
    [/^log .*: field local-member-attributes$/, are(/^\{Name:/, /^\{"name":/)],
    [/^log .*: field /, onlyQuorate],
  ],
};

export const rules: readonly Rule[] = Object.entries(entries).flatMap(([row, list]) =>
  list.map(([name, outcomes]) => ({ row, name, outcomes })),
);
