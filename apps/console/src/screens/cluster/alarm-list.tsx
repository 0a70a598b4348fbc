import { useState } from "preact/hooks";
import { useApp } from "../../app.js";
import { plainCommand } from "../../commands/command.js";
import { translate } from "../../language/translate.js";
import { ActionDialog } from "../../components/dialog.js";
import { usePolled } from "../../components/polled.js";

type Alarm = Readonly<{ memberID?: string; alarm?: string }>;

/** Lists the active alarms, each with an explanation and a button to disarm it. */
export function AlarmList({ mayChange }: { mayChange: boolean }) {
  const { connection, health } = useApp();
  // Listing the alarms costs a log entry, so it happens only when the errors in the members' status change.
  const errors = [...new Set(health.members.value.flatMap(({ status }) => status?.errors ?? []))].sort().join();
  const isRaised = errors !== "";
  const [disarming, setDisarming] = useState<Alarm>();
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
    { about: [isRaised], refetchOn: [errors] },
  );
  const nameOf = (id: string | undefined): string =>
    connection.members.value.find((member) => member.id === id)?.name ?? BigInt(id ?? 0).toString(16);
  const disarm = async (): Promise<string> => {
    const request = { action: "DEACTIVATE", memberID: disarming?.memberID ?? "0", alarm: disarming?.alarm ?? "NONE" };
    await connection.call("maintenance/alarm", request);
    refetch();
    return translate("The alarm is disarmed.");
  };
  return (
    <>
      {alarms.map((one) => (
        <p key={`${one.memberID}${one.alarm}`} class="verdict bad">
          <strong>
            {one.alarm} · {nameOf(one.memberID)}
          </strong>{" "}
          {one.alarm === "NOSPACE"
            ? translate(
                "The database has reached the quota, so the cluster accepts only reads and deletes. Delete keys, compact and defragment, then disarm the alarm.",
              )
            : translate(
                "This member's data is inconsistent with the other members. Replace the member before you disarm the alarm.",
              )}{" "}
          {mayChange ? (
            <button type="button" onClick={() => setDisarming(one)}>
              {translate("Disarm")}
            </button>
          ) : undefined}
        </p>
      ))}
      {disarming === undefined ? undefined : (
        <ActionDialog
          title={translate("Disarm {alarm}?", { alarm: disarming.alarm ?? "" })}
          confirmLabel={translate("Disarm")}
          command={plainCommand("alarm", "disarm")}
          act={disarm}
          onClose={() => setDisarming(undefined)}
        >
          <p>{translate("If the cause persists, the next write raises the alarm again.")}</p>
          {alarms.length > 1 ? (
            <p>{translate("The button disarms this alarm only. The command disarms all alarms.")}</p>
          ) : undefined}
        </ActionDialog>
      )}
    </>
  );
}
