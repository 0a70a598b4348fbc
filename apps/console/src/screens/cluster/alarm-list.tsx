import { useState } from "preact/hooks";
import { useApp } from "../../app.js";
import { plainCommand } from "../../commands/command.js";
import { say } from "../../language/say.js";
import { ActionDialog } from "../../parts/dialog.js";
import { usePolled } from "../../parts/polled.js";

type Alarm = Readonly<{ memberID?: string; alarm?: string }>;

/** Lists the active alarms, each with an explanation and a button to disarm it. */
export function AlarmList({ mayChange }: { mayChange: boolean }) {
  const { connection, health } = useApp();
  // Listing the alarms costs a log entry, so it happens only when the errors in the members' status change.
  const errors = [...new Set(health.members.value.flatMap(({ status }) => status?.errors ?? []))].sort().join();
  const isRaised = errors !== "";
  const [asked, setAsked] = useState<Alarm>();
  const { value: alarms = [], askAgain } = usePolled(
    async (signal): Promise<readonly Alarm[]> => {
      if (!isRaised) return [];
      const answer = await connection.ask<{ alarms?: Alarm[] }>(
        "maintenance/alarm",
        { action: "GET" },
        { signal, isPoll: true },
      );
      return answer.alarms ?? [];
    },
    { about: [isRaised], againOn: [errors] },
  );
  const nameOf = (id: string | undefined): string =>
    connection.members.value.find((member) => member.id === id)?.name ?? BigInt(id ?? 0).toString(16);
  const disarm = async (): Promise<string> => {
    const request = { action: "DEACTIVATE", memberID: asked?.memberID ?? "0", alarm: asked?.alarm ?? "NONE" };
    await connection.ask("maintenance/alarm", request);
    askAgain();
    return say("The alarm is disarmed.");
  };
  return (
    <>
      {alarms.map((one) => (
        <p key={`${one.memberID}${one.alarm}`} class="verdict bad">
          <strong>
            {one.alarm} · {nameOf(one.memberID)}
          </strong>{" "}
          {one.alarm === "NOSPACE"
            ? say(
                "The database has reached the quota, so the cluster accepts only reads and deletes. Delete keys, compact and defragment, then disarm the alarm.",
              )
            : say(
                "This member's data is inconsistent with the other members. Replace the member before you disarm the alarm.",
              )}{" "}
          {mayChange ? (
            <button type="button" onClick={() => setAsked(one)}>
              {say("Disarm")}
            </button>
          ) : undefined}
        </p>
      ))}
      {asked === undefined ? undefined : (
        <ActionDialog
          title={say("Disarm {alarm}?", { alarm: asked.alarm ?? "" })}
          verb={say("Disarm")}
          command={plainCommand("alarm", "disarm")}
          act={disarm}
          onClose={() => setAsked(undefined)}
        >
          <p>{say("If the cause persists, the next write raises the alarm again.")}</p>
          {alarms.length > 1 ? (
            <p>{say("The button disarms this alarm only. The command disarms all alarms.")}</p>
          ) : undefined}
        </ActionDialog>
      )}
    </>
  );
}
