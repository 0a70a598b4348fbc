import { useState } from "preact/hooks";
import { useApp } from "../../app.js";
import { plainCommand } from "../../commands/command.js";
import { say, sayDuration } from "../../language/say.js";
import { readTop } from "../../member/usage.js";
import { CommandLine } from "../../parts/command-line.js";
import { usePolled } from "../../parts/polled.js";
import { Problem } from "../../parts/problem.js";
import { ScreenHead } from "../../parts/screen-head.js";
import { agoSecondsMax, LoadChart } from "./load-chart.js";
import { LoadTables } from "./load-tables.js";
import { SpacePanel } from "./space-panel.js";

const refreshMs = 3000;

/** Who loads the cluster, and what fills it. */
export function UsageScreen() {
  const { connection, session } = useApp();
  const [agoSeconds, setAgoSeconds] = useState(0);
  const isLive = agoSeconds === 0;
  // A minute in the past is not refreshed, since it would move while it is being read.
  const { value, error } = usePolled((stop) => readTop(connection, agoSeconds, stop), isLive ? refreshMs : undefined, [
    agoSeconds,
    session.user.value,
  ]);
  const period = isLive
    ? say("The last minute")
    : say("The minute until {time} ago", { time: sayDuration(agoSeconds) });
  return (
    <>
      <ScreenHead title={say("Usage")} />
      <Problem error={error} />
      {value === undefined ? undefined : (
        <>
          <LoadChart members={value.members ?? []} agoSeconds={agoSeconds} />
          <input
            class="period"
            type="range"
            aria-label={say("Period")}
            aria-valuetext={period}
            min={-agoSecondsMax}
            max={0}
            step={10}
            value={-agoSeconds}
            onInput={({ currentTarget }) => setAgoSeconds(Math.abs(currentTarget.valueAsNumber))}
          />
          <h2>{period}</h2>
          <LoadTables top={value} />
          <CommandLine command={plainCommand("top", ...(isLive ? [] : [`--ago=${agoSeconds}s`]))} />
          <SpacePanel />
        </>
      )}
    </>
  );
}
