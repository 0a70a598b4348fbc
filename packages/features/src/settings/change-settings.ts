import { quoteGoText } from "@quorate/common/internal";
import type { CoreView } from "@quorate/core";
import type { RpcCall } from "@quorate/core/contract";
import {
  AlarmRequest,
  AlarmRequest_AlarmAction as AlarmAction,
  AlarmType,
  type SettingsChangeRequest,
  SettingsResponse,
} from "@quorate/proto";
import type { MemberCondition } from "@quorate/proto/internal";
import { EntryField, type Fault } from "@quorate/state-machine";
import type { SettingsCatalog, SettingTexts } from "./catalog.js";
import type { EffectiveSettings } from "./effective-settings.js";
import { describeQuotaUse, findRisk, fitsQuota, type MemberOutlook } from "./find-risk.js";

export type ChangeCore = CoreView<
  "state" | "requests" | "headers" | "proposals" | "valueChanges" | "applyMonitor" | "memberConditions"
>;

/** The new value of each setting, or undefined to unset it. */
type Changes = ReadonlyMap<string, string | undefined>;

/** The wait for an alarm's removal, which is proposed again in each round because it can be lost with a leader. */
const disarming = { rounds: 4, pollsEach: 50, pollMs: 10 };
/** The settings for which the flag of a member can stop writes or delete history. */
const riskyName = /^(quota|auto-compaction|backup-retention)-/;

const rollbackNote =
  "Before a rollback to 0.7.0, raise --quota-backend-bytes too: it ignores this setting, and would raise NOSPACE.";

const invalid = (reason: string): Fault => ({ code: "server/bad-value", reason });
const refused = (reason: string): Fault => ({ code: "server/change-refused", reason });

/** Serves `Settings/Change`: checks a change against the state of all members, proposes it, and ends a NOSPACE alarm. */
export class ChangeSettings {
  readonly #core: ChangeCore;
  readonly #catalog: SettingsCatalog;
  readonly #effective: EffectiveSettings;

  constructor(core: ChangeCore, catalog: SettingsCatalog, effective: EffectiveSettings) {
    this.#core = core;
    this.#catalog = catalog;
    this.#effective = effective;
  }

  async handle(call: RpcCall<SettingsChangeRequest>): Promise<void> {
    const { requests, headers, applyMonitor, memberConditions, valueChanges } = this.#core;
    const { serial, request } = call;
    const changes = this.#parse(request);
    if ("code" in changes) return requests.fail(serial, changes);
    let isWanted = true;
    const giveUp = (fault: Fault): void => {
      isWanted = false;
      requests.fail(serial, fault);
    };
    const cancel = (): void => {
      isWanted = false;
    };
    requests.register(serial, { isAbandonable: true, cancel, timeOut: () => giveUp({ code: "server/timed-out" }) });
    const [isCurrent, members] = await Promise.all([applyMonitor.catchUp(), memberConditions.all()]);
    if (!isWanted) return;
    if (!isCurrent) return giveUp(refused("the cluster has no quorum"));
    const outlooks = this.#plan(changes, members, request.force);
    if ("code" in outlooks) return giveUp(outlooks);
    const respond = async (): Promise<void> => {
      const notes = changes.has("quota-backend-bytes") ? await this.#endSpaceAlarm(outlooks) : [];
      if (changes.has("quota-backend-bytes") && outlooks.some((outlook) => this.#exceedsFlag(outlook)))
        notes.push(rollbackNote);
      const settings = this.#effective.list().filter(({ name }) => changes.has(name));
      requests.respond(serial, [headers.current(), SettingsResponse.encode({ settings, notes })]);
    };
    const rows = [...changes].map(([name, value]) => ({ kind: "setting" as const, name, value }));
    valueChanges.propose(call, rows, () => void respond());
  }

  #parse({ set, unset }: SettingsChangeRequest): Changes | Fault {
    const changes = new Map<string, string | undefined>();
    for (const { name, value } of [...set, ...unset.map((name) => ({ name, value: undefined }))]) {
      if (!this.#catalog.defaults.has(name)) {
        const names = [...this.#catalog.defaults.keys()].join(", ");
        return invalid(`${quoteGoText(name.slice(0, 100))} is not a cluster setting; these are ${names}`);
      }
      if (changes.has(name)) return invalid(`${name} is named twice`);
      const parsed = value === undefined ? undefined : this.#catalog.parse(name, value);
      if (typeof parsed === "object") return invalid(`${name}: ${parsed.reason}`);
      changes.set(name, parsed);
    }
    return changes.size === 0 ? invalid("the request names no setting") : changes;
  }

  /** Works out what the change means for each member, whose flags fill in what the cluster does not set. */
  #plan(changes: Changes, members: readonly MemberCondition[], isForced: boolean): MemberOutlook[] | Fault {
    const { state, ports } = this.#core;
    const before = this.#effective.ofCluster;
    const after = new Map(before);
    for (const [name, value] of changes) {
      if (value === undefined) after.delete(name);
      else after.set(name, value);
    }
    const outlooks: MemberOutlook[] = [];
    // A member of 0.7.0 reports no settings, and follows none.
    for (const member of members.filter(({ clusterSettings }) => clusterSettings.length > 0)) {
      const conflict = this.#catalog.findConflict(withFlagsOf(member, after), [...changes.keys()]);
      if (conflict !== undefined) return invalid(conflict);
      const resolve = (texts: SettingTexts) => this.#catalog.resolve(withFlagsOf(member, texts));
      outlooks.push({ member, before: resolve(before), after: resolve(after) });
    }
    if (isForced) return outlooks;
    const oldestUs = members.find(({ backup }) => backup?.uploader === true)?.backup?.oldestTimeUs ?? 0n;
    const history = {
      revisions: state.mvcc.revision - (state.mvcc.compactedRevision ?? 1),
      archiveAgeMs: ports.clock.wallMs() - Number(oldestUs) / 1000,
    };
    const silent = members.find((member) => member.silent);
    const returnsToFlag = [...before.keys()].some((name) => !after.has(name) && riskyName.test(name));
    const risk =
      outlooks.map((outlook) => findRisk(outlook, history)).find((one) => one !== undefined) ??
      (returnsToFlag && silent ? `member ${silent.memberName} does not respond, so its flags are unknown` : undefined);
    return risk === undefined ? outlooks : refused(`${risk}; use --force to do it anyway`);
  }

  #exceedsFlag({ member, after }: MemberOutlook): boolean {
    const { quotaBytes = Infinity } = this.#catalog.resolve(withFlagsOf(member, new Map()));
    return (after.quotaBytes ?? Infinity) > quotaBytes;
  }

  /** Disarms the NOSPACE alarms if every member that has responded fits into its new quota. @returns what to report. */
  async #endSpaceAlarm(outlooks: readonly MemberOutlook[]): Promise<string[]> {
    const { state, proposals, ports } = this.#core;
    const isActive = (): boolean => state.alarms.isActive(AlarmType.NOSPACE);
    if (!isActive()) return [];
    const full = outlooks.find((outlook) => !fitsQuota(outlook));
    if (full !== undefined) {
      return [`The NOSPACE alarm stays, because ${describeQuotaUse(full)}. Free pages count until a defragmentation.`];
    }
    for (let poll = 0; poll < disarming.rounds * disarming.pollsEach && isActive(); poll++) {
      for (const alarm of poll % disarming.pollsEach === 0 ? state.alarms.list(AlarmType.NOSPACE) : []) {
        proposals.proposeInternal(EntryField.alarm, AlarmRequest.encode({ ...alarm, action: AlarmAction.DEACTIVATE }));
      }
      await new Promise<void>((resolve) => ports.clock.after(disarming.pollMs, resolve));
    }
    return [
      isActive()
        ? 'The NOSPACE alarm is still active. Run "quoratectl alarm disarm".'
        : "The NOSPACE alarm is disarmed.",
    ];
  }
}

function withFlagsOf({ clusterSettings }: MemberCondition, ofCluster: SettingTexts): SettingTexts {
  const flags = clusterSettings.filter(({ localSource }) => localSource === "flag");
  return new Map([...flags.map(({ name, localValue }) => [name, localValue] as const), ...ofCluster]);
}
