import { useState } from "preact/hooks";
import { useApp } from "../../app.js";
import { rangeOfPrefix } from "../../bytes/key-range.js";
import { watchCommand } from "../../commands/command.js";
import { translate, formatTimeOfDay } from "../../language/translate.js";
import { firstPrefix, isPermitted } from "../../member/permissions.js";
import { BytesForm } from "../../components/bytes-form.js";
import { CommandLine } from "../../components/command-line.js";
import { errorMessage } from "../../components/error-message.js";
import { Icon } from "../../components/icon.js";
import { VirtualList } from "../../components/virtual-list.js";
import { ScreenHeader } from "../../components/screen-header.js";
import { EscapedBytes } from "../../components/escaped-bytes.js";
import { KeyName } from "../../components/key-name.js";
import { urlOfKey, bytesInRoute, navigate, route } from "../../route.js";
import { eventsMax, type WatchEvent, type WatchState } from "../../watching/live-watch.js";

const rowHeightMin = 34;

/** Shows the live events of the keys with a prefix. */
export function WatchScreen() {
  const { session, watch: current } = useApp();
  const permissionSet = session.rights.value;
  const prefix = bytesInRoute(route.value, "prefix") ?? firstPrefix(permissionSet);
  const mayWatch = isPermitted(permissionSet, "read", rangeOfPrefix(prefix));
  const [, forceRender] = useState(0);
  if (!mayWatch) current.end();
  // `current` holds the login's only watch. `of` returns it, or replaces it if it has another prefix.
  const watch = mayWatch ? current.of(prefix) : undefined;
  // `paused` is the state that was frozen when the user paused the display, while `live` keeps changing.
  const paused = watch?.paused.value;
  const live = watch?.state.value;
  const togglePause = (): void => {
    if (watch !== undefined) watch.paused.value = paused === undefined ? live : undefined;
  };
  const restart = (): void => {
    current.end();
    forceRender((one) => one + 1);
  };
  const shown = paused ?? live;
  return (
    <>
      <ScreenHeader title={translate("Watch")}>
        <button type="button" aria-pressed={paused !== undefined} onClick={togglePause}>
          <Icon name={paused === undefined ? "pause" : "play"} size={16} />
          {paused === undefined ? translate("Pause") : translate("Resume")}
        </button>
      </ScreenHeader>
      <BytesForm
        label={translate("Key prefix")}
        value={prefix}
        submitLabel={translate("Watch")}
        onSubmit={(next) => navigate("watch", { prefix: next })}
      />
      {mayWatch ? undefined : (
        <p class="faint">{translate("Watching this prefix requires read permission for all of its keys.")}</p>
      )}
      {live?.error === undefined ? undefined : (
        <p class="problem" role="alert">
          {errorMessage(live.error)}{" "}
          {live.hasEnded ? (
            <button type="button" onClick={restart}>
              {translate("Watch again")}
            </button>
          ) : undefined}
        </p>
      )}
      <p class="faint" role="status">
        {live === undefined ? "" : formatWatchState(live, paused)}
      </p>
      <div class="event headings">
        <span>{translate("Time")}</span>
        <span class="revision">{translate("Revision")}</span>
        <span>{translate("Event")}</span>
        <span>{translate("Key")}</span>
        <span class="preview">{translate("Value")}</span>
      </div>
      <VirtualList
        class="events"
        count={shown?.events.length ?? 0}
        rowHeightMin={rowHeightMin}
        render={(first, count) => rows(shown, first, count)}
      />
      <CommandLine command={watchCommand(prefix)} />
    </>
  );
}

function formatWatchState(live: WatchState, paused: WatchState | undefined): string {
  if (live.error !== undefined) return "";
  if (!live.isConnected) return translate("Connecting…");
  if (paused !== undefined)
    return translate("Paused. {count} new {count|event|events}.", { count: live.count - paused.count });
  if (live.count === 0) return translate("Waiting for the first change.");
  if (live.count > eventsMax)
    return translate("{count} events. The last {kept} are kept.", { count: live.count, kept: eventsMax });
  return translate("{count} {count|event|events}.", { count: live.count });
}

function rows(shown: WatchState | undefined, first: number, count: number) {
  return shown?.events.slice(first, first + count).map((event) => <EventRow key={event.number} event={event} />);
}

function EventRow({ event: { atMs, isDelete, entry } }: { event: WatchEvent }) {
  return (
    <a class="event" href={urlOfKey(entry.key)}>
      <time>{formatTimeOfDay(atMs)}</time>
      <span class="revision">{entry.modRevision}</span>
      <span class={isDelete ? "deleted" : "written"}>
        {isDelete ? translate("deleted") : entry.version === "1" ? translate("created") : translate("written")}
      </span>
      <KeyName bytes={entry.key} />
      <span class="preview">{isDelete ? "" : <EscapedBytes bytes={entry.value} />}</span>
    </a>
  );
}
