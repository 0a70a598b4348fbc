import { X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import {
  AuthenticateResponse,
  HashKVRequest,
  HashKVResponse,
  Member,
  MemberListResponse,
  RangeRequest,
  RangeResponse,
  ResponseHeader,
  StatusResponse,
} from "@quorate/proto";
import { expect, test } from "vitest";
import { costOfComparison } from "../../src/commands/migration/compare-hashes.js";
import { type FakeSettings, runFake } from "../fake-process-io.js";

type Etcd = {
  used?: bigint;
  version?: string;
  hash?: number;
  errors?: string[];
  authRevision?: number;
  answersAs?: number;
  /** The status with which HashKV fails. */
  hashStatus?: number;
  isCompacted?: boolean;
  isLearner?: boolean;
};
type Cluster = {
  all?: Etcd;
  /** Gets the member and the revision of each HashKV request. */
  hashed?: string[];
  last?: Etcd;
  v2?: string;
  v2Roles?: string;
  token?: string;
  /** The one user and the one role, in ISO 8859-1. */
  names?: { user?: string; role?: string };
  v2Writes?: number;
  pages?: Record<string, string>;
  /** What the members present at their `https` peer URLs. */
  certificates?: FakeSettings["certificates"];
};

const rejection = (status: number, message: string) => () => ({ status, message, wasSent: true });

const listOf = (name = "root") => Uint8Array.of(0x12, name.length, ...Buffer.from(name, "latin1"));

/** Three etcd members on ports 1 to 3, of which the command is given the first. */
function run(
  words: readonly string[],
  { all, last, hashed, v2, v2Roles, token, v2Writes = 0, pages, names, certificates }: Cluster = {},
) {
  const idAt = (endpoint: string) => BigInt(endpoint.at(-1) ?? 0);
  const at = (endpoint: string) => ({ version: "3.4.23", ...all, ...(idAt(endpoint) === 3n ? last : {}) });
  const header = (url: string) =>
    ResponseHeader.create({ memberId: BigInt(at(url).answersAs ?? idAt(url)), revision: 9n });
  const members = [1n, 2n, 3n].map((ID) =>
    Member.create({
      ID,
      name: `m${ID}`,
      isLearner: at(`${ID}`).isLearner ?? false,
      clientURLs: [`http://127.0.0.1:${ID}`],
      peerURLs: certificates ? [`https://peer:${ID}`] : [],
    }),
  );
  const settings: FakeSettings = {
    answers: {
      "/etcdserverpb.Cluster/MemberList": () => MemberListResponse.encode({ members }),
      "/etcdserverpb.KV/Range": (request, { url }) =>
        at(url).isCompacted && RangeRequest.decode(request).revision > 0n
          ? rejection(11, "etcdserver: mvcc: required revision has been compacted")()
          : RangeResponse.encode({ header: header(url) }),
      "/etcdserverpb.Maintenance/HashKV": (request, { url }) => {
        hashed?.push(`m${idAt(url)} at ${HashKVRequest.decode(request).revision}`);
        const { hash = 1, hashStatus } = at(url);
        return hashStatus
          ? rejection(hashStatus, "no response")()
          : HashKVResponse.encode({ header: header(url), hash });
      },
      "/etcdserverpb.Maintenance/Status": (_, { url }) =>
        StatusResponse.encode({
          header: header(url),
          version: at(url).version,
          errors: at(url).errors ?? [],
          leader: 1n,
          dbSizeInUse: at(url).used ?? 0n,
        }),
      "/etcdserverpb.Auth/Authenticate":
        token === undefined
          ? rejection(9, "etcdserver: authentication is not enabled")
          : () => AuthenticateResponse.encode({ token }),
      "/etcdserverpb.Auth/UserList": () => listOf(names?.user),
      "/etcdserverpb.Auth/RoleList": () => listOf(names?.role),
      "/quoratepb.Migration/Status": rejection(12, "unknown service"),
      "/quoratepb.Migration/Finish": rejection(12, "unknown service"),
    },
    ...(certificates && { certificates }),
    pageHeaders: { "x-etcd-index": String(v2Writes) },
    page: (endpoint, path) =>
      ({
        ...pages,
        "/v2/keys/": v2,
        "/v2/auth/roles": v2Roles,
        "/metrics": `etcd_debugging_auth_revision ${at(endpoint).authRevision ?? 1}\netcd_server_quota_backend_bytes 1e+09\n`,
      })[path],
  };
  return runFake(["--endpoints=http://127.0.0.1:1", "migration", ...words], settings);
}

test("a healthy 3.4.23 cluster passes, with the behaviours of that release", async () => {
  const { exitCode, stdout } = await run(["check", "--compare"]);
  expect(exitCode).toBe(0);
  expect(stdout).toMatch(/^ok +hashes +Equal at revision 9 on m1, m2, m3/m);
  expect(stdout).toMatch(/^warning +v2-keys +Cannot tell/m);
  expect(stdout).toMatch(/^warning +behaviour .*reversed range.*changed in 3\.4\.25/m);
  expect(stdout.match(/^\w+ +behaviour/gm)).toHaveLength(13);
  expect((await run(["check", "--compare"], { all: { version: "3.7.1" } })).stdout).not.toMatch(/behaviour|warning/);
});

test.each([
  ["check", /^warning +hashes +Not compared\. Add --compare .*2\.0 GB, about 20 s/m],
  ["status", /^The data has not been compared\. Add --compare .*2\.0 GB, about 20 s/m],
])("%s makes etcd scan its store only with --compare, and says what that costs", async (command, line) => {
  const cluster = { all: { used: 2_000_000_000n }, hashed: [] };
  expect(await run([command], cluster)).toMatchObject({ exitCode: 0, stdout: expect.stringMatching(line) });
  expect(cluster.hashed).toEqual([]);
  expect((await run([command, "--compare"], cluster)).stderr).toMatch(/about 20 s.*its clients wait/);
  expect(cluster.hashed).toEqual(["m2 at 9", "m3 at 9", "m1 at 9"]);
});

test.each<[string[], Cluster, boolean | null, RegExp]>([
  [["--compare"], {}, true, /^Migration is safe\.$/],
  [[], { last: { hash: 2 } }, null, /^No obstacle was found, but the members' data has not been compared/],
  [["--compare"], { last: { hash: 2, isLearner: true } }, null, /^No obstacle .* the data of learners: m3/],
  [["--compare"], { last: { hash: 2 } }, false, /^\w+ +behaviour/],
])("check %j calls only data safe that it has compared: %j", async (flags, cluster, safe, lastLine) => {
  const { exitCode, stdout } = await run(["check", ...flags], cluster);
  expect(exitCode).toBe(safe === false ? 1 : 0);
  expect(stdout.trimEnd().split("\n").at(-1)).toMatch(lastLine);
  expect(JSON.parse((await run(["check", ...flags, "-w", "json"], cluster)).stdout).safe).toBe(safe);
});

test.each([4, 14])("after HashKV has failed with status %d, no member is asked again", async (hashStatus) => {
  const hashed: string[] = [];
  const { stdout } = await run(["check", "--compare"], { last: { hashStatus }, hashed });
  expect(stdout).toMatch(/^unsafe +hashes +The hashes cannot be compared: m3/m);
  expect(hashed).toEqual(["m2 at 9", "m3 at 9"]);
});

test("a store that is compacted at its newest revision is hashed as the latest", async () => {
  const hashed: string[] = [];
  const { stdout } = await run(["check", "--compare"], { all: { isCompacted: true }, hashed });
  expect(stdout).toMatch(/^ok +hashes +Equal at revision 9/m);
  expect(hashed).toEqual(["m2 at 0", "m3 at 0", "m1 at 0"]);
});

test.each<[Cluster, RegExp]>([
  [{ all: { version: "3.3.27" } }, /upgrade all etcd members to 3\.4\.8/],
  [{ all: { version: "3.5.2" } }, /upgrade all etcd members to 3\.5\.3/],
  [{ all: { version: "3.8.0" } }, /not supported/],
  [{ last: { version: "3.4.30" } }, /upgrade all etcd members to 3\.4\.25/],
  [{ last: { version: "3.5.33" } }, /upgrade or downgrade is in progress/],
  [{ last: { hash: 2 } }, /Different at revision 9: m1 1, m2 1, m3 2/],
  [{ last: { authRevision: 2 } }, /auth revisions differ/],
  [{ last: { errors: ["memberID:3 alarm:NOSPACE "] } }, /NOSPACE is active/],
  [{ names: { user: "jörg" } }, /A user has a name that is not UTF-8/],
  [{ names: { role: "jörg" } }, /A role has a name that is not UTF-8/],
  [{ last: { answersAs: 1 } }, /m3 cannot be reached/],
  [{ v2: '{"node":{"dir":true,"nodes":[{"key":"/a"}]}}' }, /there are v2 keys \(\/a\)/],
  [{ v2: '{"node":{"dir":true}}', v2Roles: '{"roles":[{"role":"guest"},{"role":"root"}]}' }, /roles of the v2 API/],
])("%j is unsafe", async (cluster, cause) => {
  const { exitCode, stdout, stderr } = await run(["check", "--compare"], cluster);
  expect(exitCode).toBe(1);
  expect(stdout + stderr).toMatch(cause);
});

test.each([
  [20, ["_b"], /^unsafe +v2-keys .*there are v2 keys \(\/_b\)/m],
  [20, [], /^ok +v2-keys/m],
  [1010, ["_a"], /^unsafe +v2-keys .*there are v2 keys \(\/_a\)/m],
  [1010, [], /^warning +v2-keys .*hidden keys/m],
])("after %d v2 writes, the hidden keys %j are looked for in the history", async (v2Writes, present, line) => {
  const event = (from: number, key: string, modifiedIndex: number) => [
    `/v2/keys/?wait=true&recursive=true&waitIndex=${from}`,
    JSON.stringify({ node: { key, modifiedIndex } }),
  ];
  const events = [event(Math.max(1, v2Writes - 999), "/_a", 12), event(13, "/seen", 13), event(14, "/_b/c", 17)];
  const pages = Object.fromEntries([...events, ...present.map((name) => [`/v2/keys/${name}`, "{}"])]);
  expect((await run(["check"], { v2: '{"node":{"dir":true}}', v2Writes, pages })).stdout).toMatch(line);
});

test.each([
  [290_000_000n, /^ok +quota/m],
  [450_000_000n, /^warning +quota +m3 uses 450 MB .* at least 1500000000\./m],
])("%d bytes of data are compared with the quota", async (used, line) => {
  expect((await run(["check"], { last: { used } })).stdout).toMatch(line);
});

test.each([
  ["abc.12", "simple"],
  ["a.b.c", "jwt"],
])("the token %s is of type %s", async (token, type) => {
  const { stdout } = await run(["check", "--compare", "--user=root:pw", "-w", "json"], { token });
  expect(JSON.parse(stdout)).toMatchObject({ safe: true, authentication: { enabled: true, token_type: type } });
});

test("an etcd endpoint gives a status, and a refusal to finish", async () => {
  const { stdout } = await run(["status", "--compare", "-w", "json"], { last: { hash: 2 } });
  expect(JSON.parse(stdout)).toMatchObject({
    phase: "not-started",
    members: [{ runs: "etcd", role: "leader" }, { hash: "equal" }, { hash: "different" }],
  });
  expect(await run(["finish"])).toMatchObject({ exitCode: 1, stderr: expect.stringContaining("run etcd: m1, m2, m3") });
});

test("the check looks at the certificate of each member", async () => {
  const read = (name: string) => [new X509Certificate(readFileSync(new URL(`../fixtures/${name}`, import.meta.url)))];
  const fine = await run(["check"], { certificates: () => read("server.crt") });
  expect(fine.stdout).toMatch(/^ok +certificates/m);

  const weak = await run(["check"], {
    certificates: (url) => read(url.endsWith("3") ? "weak-issuer.crt" : "server.crt"),
  });
  expect(weak.exitCode).toBe(1);
  expect(weak.stdout).toMatch(
    /^unsafe +certificates .*--peer-cert-file of m3.*"CN=old-ca" has a weak key \(RSA, 1024 bits\): reissue/m,
  );

  const hidden = await run(["check"], {
    certificates: () => {
      throw new Error("connect ECONNREFUSED");
    },
  });
  expect(hidden.exitCode).toBe(0);
  expect(hidden.stdout).toMatch(/^warning +certificates +cannot read the certificate at https:\/\/peer:1/m);
});

test("a comparison is said to pause no member only if all were reached and run Quorate", () => {
  const reached = [{ runs: "quorate", status: { dbSizeInUse: 1000n } }];
  expect(costOfComparison({ reached, unreached: [] } as never)).toMatch(/keeps serving/);
  expect(costOfComparison({ reached, unreached: [{}] } as never)).toMatch(/its clients wait/);
});
