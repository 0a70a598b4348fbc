import type { CoreView } from "@quorate/core";
import { finding } from "@quorate/core/condition";
import { type Feature, routesOf, unaryHandler } from "@quorate/core/contract";
import { Finding_Severity as Severity, SettingsResponse } from "@quorate/proto";
import type { Finding, MemberCondition } from "@quorate/proto/internal";
import type { SettingsCatalog } from "./catalog.js";
import { type ChangeCore, ChangeSettings } from "./change-settings.js";
import { EffectiveSettings } from "./effective-settings.js";
import { MissedChanges, type MissedChangesCore } from "./missed-changes.js";
import { settingsRpcs } from "./rpcs.js";

/** Cluster settings: a few flags whose values the cluster replicates, and which then win over the members' own. */
export function openSettings(
  core: ChangeCore & MissedChangesCore & CoreView<"live">,
  catalog: SettingsCatalog,
): Feature<keyof typeof settingsRpcs> & Readonly<{ findings(members: readonly MemberCondition[]): Finding[] }> {
  const effective = new EffectiveSettings(core, catalog);
  const change = new ChangeSettings(core, catalog, effective);
  const missedChanges = new MissedChanges(core);
  core.memberConditions.include(() => ({ clusterSettings: effective.list() }));
  return {
    routes: routesOf(settingsRpcs, {
      list: unaryHandler(core, SettingsResponse, async () =>
        (await core.applyMonitor.catchUp())
          ? { response: { settings: effective.list() } }
          : { fault: { code: "server/timed-out" } },
      ),
      change: (call) => void change.handle(call),
    }),
    findings: (members) => (core.state.namedValues.size.rows === 0 ? [] : members.flatMap(findIgnoring)),
    start: () => {},
    upToDate() {
      core.valueChanges.observePeers();
      missedChanges.check();
    },
  };
}

/** Only a running member reports its resources, so this leaves out one that is being repaired. */
function findIgnoring({ memberId, memberName, version, resources, clusterSettings }: MemberCondition): Finding[] {
  if (resources === undefined || clusterSettings.length > 0) return [];
  return [
    finding({
      severity: Severity.WARNING,
      kind: "settings-ignored",
      sentence: `Member ${memberName} runs ${version}, which ignores the cluster's settings and quotas.`,
      advice: "Upgrade it. Until then it follows its flags, so give those the values of the cluster's settings.",
      about: [memberId],
    }),
  ];
}
