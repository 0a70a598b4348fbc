import { useApp } from "../../app.js";
import { type ByteString, fromText, toBase64 } from "../../bytes/byte-string.js";
import { rangeOfPrefix } from "../../bytes/key-range.js";
import { getCommand } from "../../commands/command.js";
import { say, sayBytes } from "../../language/say.js";
import { firstPrefix } from "../../member/rights.js";
import { BytesForm } from "../../parts/bytes-form.js";
import { CommandLine } from "../../parts/command-line.js";
import { Problem } from "../../parts/problem.js";
import { usePolled } from "../../parts/polled.js";
import { ScreenHead } from "../../parts/screen-head.js";
import { ShownBytes } from "../../parts/shown-bytes.js";
import { addressOf, bytesInRoute, go, route } from "../../route.js";
import { measureStore } from "./measure-store.js";

const separator = fromText("/");

/** What fills the store: the folders under a prefix, the largest first. */
export function StorageScreen() {
  const { store, session } = useApp();
  const prefix = bytesInRoute(route.value, "prefix") ?? firstPrefix(session.rights.value);
  const { value, error } = usePolled((stop) => measureStore(store, { prefix, separator, stop }), undefined, [prefix]);
  const most = Math.max(1, ...(value?.shares ?? []).map(({ bytes }) => bytes));
  const address = (to: ByteString): string => addressOf("storage", { prefix: toBase64(to) });
  return (
    <>
      <ScreenHead title={say("Storage usage")} />
      <BytesForm
        key={prefix}
        label={say("Key prefix")}
        value={prefix}
        verb={say("Show")}
        onSend={(next) => go("storage", { prefix: next })}
      />
      <Problem error={error} />
      {value === undefined && error === undefined ? <p class="faint">{say("Counting…")}</p> : undefined}
      {value === undefined ? undefined : (
        <>
          <p class="faint">
            {say(
              "{keys} {keys|key|keys}. Counts are exact; sizes are estimated from some values, without older revisions.",
              { keys: value.keys },
            )}{" "}
            {value.isWhole ? "" : say("Only the first folders are shown.")}
          </p>
          <ul class="shares">
            {value.shares.map(({ folder, keys, bytes }) => (
              <li key={folder ?? ""}>
                <span class="name">
                  {folder === undefined ? (
                    say("in no folder")
                  ) : (
                    <a href={address(folder)}>
                      <ShownBytes bytes={folder} />
                    </a>
                  )}
                </span>
                <span class="number">{say("{keys} {keys|key|keys}", { keys })}</span>
                <span class="number">≈ {sayBytes(bytes)}</span>
                <span class="bar">
                  <span style={{ width: `${(100 * bytes) / most}%` }} />
                </span>
              </li>
            ))}
          </ul>
        </>
      )}
      <CommandLine command={getCommand(rangeOfPrefix(prefix), "--count-only", "-w", "fields")} />
    </>
  );
}
