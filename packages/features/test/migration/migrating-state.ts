import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { AuthStore, SimpleTokens } from "@quorate/auth";
import type { ClusterId, MemberId } from "@quorate/common";
import { openMemberStore } from "@quorate/mvcc/internal";
import { loadState, type MemberState } from "@quorate/state-machine";
import { SimulatedClock } from "@quorate/testkit";
import { expect, onTestFinished } from "vitest";

type Migrating = Readonly<{ state: MemberState; clock: SimulatedClock }>;

/** Discards changes of the side tables, which these tests never read again. */
export const unstored = { setBucket: () => {} };

/** The state of m1, with an empty store, while its cluster of m1, m2 and m3 migrates from this version of etcd. */
export function migratingState(clusterVersion = "3.5.0", learners: readonly bigint[] = []): Migrating {
  const clock = new SimulatedClock();
  const directory = mkdtempSync(join(tmpdir(), "quorate-migration-"));
  const mvcc = openMemberStore(
    { path: join(directory, "db"), storeThread: false },
    { fatal: (error) => expect.unreachable(error.stack) },
  );
  onTestFinished(() => mvcc.close().finally(() => rmSync(directory, { recursive: true })));
  const auth = new AuthStore({ tokens: new SimpleTokens({}, { clock }) });
  const state = loadState(
    { cluster: 7n as ClusterId, member: 1n as MemberId, mvcc, auth, lessor: { restore: () => {} } as never },
    { migration: { record: { etcdReleases: [] }, save: () => {} } },
  );
  for (const id of [1n, 2n, 3n] as MemberId[]) {
    const isLearner = learners.includes(id);
    state.membership.put(unstored, { id, name: `m${id}`, peerURLs: [`http://m${id}:2380`], clientURLs: [], isLearner });
  }
  state.membership.setClusterVersion(unstored, clusterVersion);
  return { state, clock };
}
