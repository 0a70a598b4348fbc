import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { useApp } from "../../app.js";
import { type ByteString, noBytes, toBase64 } from "../../bytes/byte-string.js";
import { rangeOfPrefix } from "../../bytes/key-range.js";
import { countCommand, duCommand } from "../../commands/command.js";
import { say, sayBytes } from "../../language/say.js";
import { readableParts } from "../../member/rights.js";
import { readDiskUsage } from "../../member/usage.js";
import { BytesForm } from "../../parts/bytes-form.js";
import { CommandLines } from "../../parts/command-line.js";
import { usePolled } from "../../parts/polled.js";
import { Problem } from "../../parts/problem.js";
import { ScreenHead } from "../../parts/screen-head.js";
import { ShownBytes } from "../../parts/shown-bytes.js";
import { addressOf, addressOfKey, bytesInRoute, go, route } from "../../route.js";
import { type Amount, countKeys, type Measured, sharesMax, sizesOf, weightOf } from "./measure-store.js";

/** Shows the folders and keys under a prefix by size, largest first. */
export function StorageScreen() {
  const { connection, store, session } = useApp();
  const rights = session.rights.value;
  const prefix = bytesInRoute(route.value, "prefix") ?? noBytes;
  const readable = readableParts(rights, rangeOfPrefix(prefix));
  const [percent, onProgress] = useState(0);
  const [repeats, setRepeats] = useState(0);
  const { value, error } = usePolled(
    async (stop) =>
      rights.isRoot
        ? sizesOf(await readDiskUsage(connection, { prefix, limit: sharesMax }, { stop, onProgress }), prefix)
        : countKeys(store, prefix, stop),
    { about: [prefix, rights, repeats] },
  );
  const show = (next: ByteString): void =>
    next === prefix ? setRepeats(repeats + 1) : go("storage", { prefix: next });
  return (
    <>
      <ScreenHead title={say("Storage usage")} />
      <BytesForm label={say("Key prefix")} value={prefix} verb={say("Show")} onSend={show} />
      {readable.length === 0 ? (
        <p class="faint">{say("You have no read permission for this prefix.")}</p>
      ) : value !== undefined ? (
        <Shares {...value} />
      ) : error !== undefined ? (
        <Problem error={error} />
      ) : (
        <p class="faint">
          {say("Counting…")} {rights.isRoot ? `${percent} %` : ""}
        </p>
      )}
      <CommandLines
        commands={rights.isRoot ? [duCommand(prefix, `--limit=${sharesMax}`)] : readable.map(countCommand)}
      />
    </>
  );
}

function Shares({ total: { keys, bytes }, shares, rest }: Measured) {
  const most = Math.max(1, ...shares.map(weightOf), rest === undefined ? 0 : weightOf(rest));
  return (
    <>
      <p class="faint">
        {bytes === undefined
          ? say("{keys} {keys|key|keys} that you may read. Only users with the role root may ask for sizes.", { keys })
          : say(
              "{keys} {keys|key|keys}, {size}. Sizes are those of keys and values, uncompressed and without history.",
              {
                keys,
                size: sayBytes(bytes),
              },
            )}
      </p>
      <ul class="shares">
        {shares.map((share) => (
          <ShareRow key={`${share.isFolder}${share.name}`} amount={share} most={most}>
            <a
              href={share.isFolder ? addressOf("storage", { prefix: toBase64(share.name) }) : addressOfKey(share.name)}
            >
              <ShownBytes bytes={share.name} />
            </a>
          </ShareRow>
        ))}
        {rest === undefined ? undefined : (
          <ShareRow amount={rest} most={most}>
            {say("All other folders and keys")}
          </ShareRow>
        )}
      </ul>
    </>
  );
}

function ShareRow({ amount, most, children }: { amount: Amount; most: number; children: ComponentChildren }) {
  return (
    <li>
      <span class="name">{children}</span>
      <span class="number">{say("{keys} {keys|key|keys}", { keys: amount.keys })}</span>
      {amount.bytes === undefined ? undefined : <span class="number">{sayBytes(amount.bytes)}</span>}
      <span class="bar">
        <span style={{ width: `${(100 * weightOf(amount)) / most}%` }} />
      </span>
    </li>
  );
}
