import { useState } from "preact/hooks";
import { useApp } from "../../app.js";
import { rangeOfPrefix } from "../../bytes/key-range.js";
import { watchCommand } from "../../commands/command.js";
import { say, sayClock } from "../../language/say.js";
import { firstPrefix, may } from "../../member/rights.js";
import { BytesForm } from "../../parts/bytes-form.js";
import { CommandLine } from "../../parts/command-line.js";
import { explain } from "../../parts/explain.js";
import { Icon } from "../../parts/icon.js";
import { LongList } from "../../parts/long-list.js";
import { ScreenHead } from "../../parts/screen-head.js";
import { ShownBytes } from "../../parts/shown-bytes.js";
import { addressOfKey, bytesInRoute, go, route } from "../../route.js";
import { eventsMax, type SeenEvent, type Watching } from "../../watching/live-watch.js";

const rowHeight = 34;

/** Shows the live events of the keys with a prefix. */
export function WatchScreen() {
  const { session, watch: current } = useApp();
  const rights = session.rights.value;
  const prefix = bytesInRoute(route.value, "prefix") ?? firstPrefix(rights);
  const mayWatch = may(rights, "read", rangeOfPrefix(prefix));
  const [, setTurn] = useState(0);
  if (!mayWatch) current.end();
  const watch = mayWatch ? current.of(prefix) : undefined;
  const paused = watch?.paused.value;
  const live = watch?.state.value;
  const togglePause = (): void => {
    if (watch !== undefined) watch.paused.value = paused === undefined ? live : undefined;
  };
  const restart = (): void => {
    current.end();
    setTurn((one) => one + 1);
  };
  const shown = paused ?? live;
  return (
    <>
      <ScreenHead title={say("Watch")}>
        <button type="button" aria-pressed={paused !== undefined} onClick={togglePause}>
          <Icon name={paused === undefined ? "pause" : "play"} size={16} />
          {paused === undefined ? say("Pause") : say("Resume")}
        </button>
      </ScreenHead>
      <BytesForm
        label={say("Key prefix")}
        value={prefix}
        verb={say("Watch")}
        onSend={(next) => go("watch", { prefix: next })}
      />
      {mayWatch ? undefined : (
        <p class="faint">{say("Watching this prefix requires read permission for all of its keys.")}</p>
      )}
      {live?.error === undefined ? undefined : (
        <p class="problem" role="alert">
          {explain(live.error)}{" "}
          {live.hasEnded ? (
            <button type="button" onClick={restart}>
              {say("Watch again")}
            </button>
          ) : undefined}
        </p>
      )}
      <p class="faint" role="status">
        {live === undefined ? "" : sayState(live, paused)}
      </p>
      <div class="event headings">
        <span>{say("Time")}</span>
        <span class="revision">{say("Revision")}</span>
        <span>{say("Event")}</span>
        <span>{say("Key")}</span>
        <span class="preview">{say("Value")}</span>
      </div>
      <LongList
        class="events"
        count={shown?.events.length ?? 0}
        rowHeight={rowHeight}
        render={(first, count) => rows(shown, first, count)}
      />
      <CommandLine command={watchCommand(prefix)} />
    </>
  );
}

function sayState(live: Watching, paused: Watching | undefined): string {
  if (live.error !== undefined) return "";
  if (!live.isConnected) return say("Connecting…");
  if (paused !== undefined)
    return say("Paused. {count} new {count|event|events}.", { count: live.count - paused.count });
  if (live.count === 0) return say("Waiting for the first change.");
  if (live.count > eventsMax)
    return say("{count} events. The last {kept} are kept.", { count: live.count, kept: eventsMax });
  return say("{count} {count|event|events}.", { count: live.count });
}

function rows(shown: Watching | undefined, first: number, count: number) {
  return shown?.events.slice(first, first + count).map((event) => <EventRow key={event.number} event={event} />);
}

function EventRow({ event: { atMs, isDelete, entry } }: { event: SeenEvent }) {
  return (
    <a class="event" href={addressOfKey(entry.key)} style={{ height: `${rowHeight}px` }}>
      <time>{sayClock(atMs)}</time>
      <span class="revision">{entry.modRevision}</span>
      <span class={isDelete ? "deleted" : "written"}>
        {isDelete ? say("deleted") : entry.version === "1" ? say("created") : say("written")}
      </span>
      <span class="name">
        <ShownBytes bytes={entry.key} />
      </span>
      <span class="preview">{isDelete ? "" : <ShownBytes bytes={entry.value} />}</span>
    </a>
  );
}
