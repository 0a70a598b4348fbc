import { useState } from "preact/hooks";
import { useApp } from "../../app.js";
import { plainCommand } from "../../commands/command.js";
import { translate, formatDuration } from "../../language/translate.js";
import { readTop } from "../../member/usage.js";
import { CommandLine } from "../../components/command-line.js";
import { usePolled } from "../../components/polled.js";
import { ErrorAlert } from "../../components/error-alert.js";
import { ScreenHeader } from "../../components/screen-header.js";
import { agoSecondsMax, LoadChart } from "./load-chart.js";
import { LoadTables } from "./load-tables.js";
import { QuotaPanel } from "./quota-panel.js";
import { SpacePanel } from "./space-panel.js";

const refreshMs = 3000;

/** Shows the cluster's load by client and key prefix (the report of `quoratectl top`), and its disk usage. */
export function UsageScreen() {
  const { connection, session } = useApp();
  const [agoSeconds, setAgoSeconds] = useState(0);
  const { value, error } = usePolled(
    async (stop) => ({ top: await readTop(connection, agoSeconds, stop), agoSeconds }),
    // A past minute is not refreshed, because it would shift while the user reads it. While the slider moves, the
    // previous report stays, labelled with its own period.
    { everyMs: agoSeconds === 0 ? refreshMs : undefined, refetchOn: [agoSeconds] },
  );
  return (
    <>
      <ScreenHeader title={translate("Usage")} />
      <ErrorAlert error={error} />
      {value === undefined ? undefined : (
        <>
          <LoadChart members={value.top.members ?? []} agoSeconds={value.agoSeconds} />
          <input
            class="period"
            type="range"
            aria-label={translate("Period")}
            aria-valuetext={formatPeriod(agoSeconds)}
            min={-agoSecondsMax}
            max={0}
            step={10}
            value={-agoSeconds}
            onInput={({ currentTarget }) => setAgoSeconds(Math.abs(currentTarget.valueAsNumber))}
          />
          <h2>{formatPeriod(value.agoSeconds)}</h2>
          <LoadTables top={value.top} />
          <CommandLine
            command={plainCommand("top", ...(value.agoSeconds === 0 ? [] : [`--ago=${value.agoSeconds}s`]))}
          />
        </>
      )}
      {session.rights.value.isRoot ? <QuotaPanel /> : undefined}
      {session.rights.value.isRoot ? <SpacePanel /> : undefined}
    </>
  );
}

function formatPeriod(agoSeconds: number): string {
  return agoSeconds === 0
    ? translate("The last minute")
    : translate("The minute until {time} ago", { time: formatDuration(agoSeconds) });
}
