import { useState } from "preact/hooks";
import { useApp } from "../../app.js";
import { plainCommand } from "../../commands/command.js";
import { translate } from "../../language/translate.js";
import { alarmsOf } from "../../member/health.js";
import { ActionDialog } from "../../components/dialog.js";
import { usePolled } from "../../components/polled.js";
import { urlOf } from "../../route.js";
import { memberStatsOf } from "./member-stats.js";
import { CompactDialog, DefragmentAllDialog } from "./space-dialogs.js";

type Alarm = Readonly<{ memberID?: string; alarm?: string }>;

/** The share of the quota from which the diagnosis warns, too. */
const nearQuotaShare = 0.8;

/** Lists the active alarms, each with an explanation and its remedy. */
export function AlarmList({ mayChange }: { mayChange: boolean }) {
  const { connection, health } = useApp();
  // Listing the alarms costs a log entry, so it happens only when those in the members' status change.
  const reported = alarmsOf(health.members.value);
  const isRaised = reported !== "";
  const [disarming, setDisarming] = useState<readonly Alarm[]>();
  const { value: alarms = [], refetch } = usePolled(
    async (signal): Promise<readonly Alarm[]> => {
      if (!isRaised) return [];
      const response = await connection.call<{ alarms?: Alarm[] }>(
        "maintenance/alarm",
        { action: "GET" },
        { signal, isPoll: true },
      );
      return response.alarms ?? [];
    },
    // A change of `about` discards the loaded alarms, whereas a change of `refetchOn` only reloads them.
    { about: [isRaised], refetchOn: [reported] },
  );
  const nameOf = ({ memberID: id }: Alarm): string =>
    connection.members.value.find((member) => member.id === id)?.name ?? BigInt(id ?? 0).toString(16);
  // Several members can raise NOSPACE, and writes resume only when all of those alarms are disarmed.
  const full = alarms.filter(({ alarm }) => alarm === "NOSPACE");
  return (
    <>
      {alarms
        .filter((one) => !full.includes(one))
        .map((one) => (
          <p key={`${one.memberID}${one.alarm}`} class="verdict bad">
            <strong>
              {one.alarm} · {nameOf(one)}
            </strong>{" "}
            {translate(
              "This member's data is inconsistent with the other members. Replace the member before you disarm the alarm.",
            )}{" "}
            {mayChange ? (
              <button type="button" onClick={() => setDisarming([one])}>
                {translate("Disarm")}
              </button>
            ) : undefined}
          </p>
        ))}
      {full.length === 0 ? undefined : (
        <div class="verdict bad">
          <strong>NOSPACE · {full.map(nameOf).join(", ")}</strong>{" "}
          {translate("The database has reached the quota, so the cluster accepts only reads and deletes.")}
          {mayChange ? <SpaceRemedy onDisarm={() => setDisarming(full)} /> : undefined}
        </div>
      )}
      {disarming === undefined ? undefined : (
        <DisarmDialog
          alarms={disarming}
          hasOthers={alarms.length > disarming.length}
          onClose={() => {
            setDisarming(undefined);
            refetch();
          }}
        />
      )}
    </>
  );
}

/** The steps that resolve NOSPACE. None of them frees space without those before it. */
function SpaceRemedy({ onDisarm }: { onDisarm: () => void }) {
  const [step, setStep] = useState<"compact" | "defragment">();
  const close = (): void => setStep(undefined);
  return (
    <>
      <ol class="steps remedy">
        <li>
          {translate("Delete the keys that you do not need, if there are any.")}
          <a href={urlOf("storage")}>{translate("Show what takes the space")}</a>
        </li>
        <li>
          {translate("Discard the history, which still holds deleted keys and earlier values.")}
          <button type="button" onClick={() => setStep("compact")}>
            {translate("Compact")}
          </button>
        </li>
        <li>
          {translate("Shrink the database files.")}
          <button type="button" onClick={() => setStep("defragment")}>
            {translate("Defragment all members")}
          </button>
        </li>
        <li>
          {translate("Accept writes again.")}
          <button type="button" onClick={onDisarm}>
            {translate("Disarm")}
          </button>
        </li>
      </ol>
      {step === "compact" ? <CompactDialog onClose={close} /> : undefined}
      {step === "defragment" ? <DefragmentAllDialog onClose={close} /> : undefined}
    </>
  );
}

type DisarmProps = Readonly<{ alarms: readonly Alarm[]; hasOthers: boolean; onClose: () => void }>;

/** @param alarms are all of one kind. */
function DisarmDialog({ alarms, hasOthers, onClose }: DisarmProps) {
  const { connection, health } = useApp();
  const kind = alarms[0]?.alarm ?? "NONE";
  const members = health.members.value;
  const stillFull = members.filter(({ member, status }) => {
    const quota = Number(status?.dbSizeQuota ?? 0);
    return kind === "NOSPACE" && !member.isLearner && quota > 0 && Number(status?.dbSize) >= nearQuotaShare * quota;
  });
  const disarm = async (): Promise<string> => {
    for (const { memberID = "0" } of alarms)
      await connection.call("maintenance/alarm", { action: "DEACTIVATE", memberID, alarm: kind });
    return translate("The alarm is disarmed.");
  };
  return (
    <ActionDialog
      title={translate("Disarm {alarm}?", { alarm: kind })}
      confirmLabel={translate("Disarm")}
      command={plainCommand("alarm", "disarm")}
      act={disarm}
      onClose={onClose}
    >
      <p>{translate("If the cause persists, the next write raises the alarm again.")}</p>
      {stillFull.map((one) => (
        <p key={one.member.id} class="problem">
          {translate(
            "{name} still uses {usage}. Follow the earlier steps first, or raise quota-backend-bytes with quoratectl config set.",
            {
              name: one.member.name,
              usage: memberStatsOf(one, members)?.quota ?? "",
            },
          )}
        </p>
      ))}
      {hasOthers ? (
        <p>{translate("The button disarms this alarm only. The command disarms all alarms.")}</p>
      ) : undefined}
    </ActionDialog>
  );
}
