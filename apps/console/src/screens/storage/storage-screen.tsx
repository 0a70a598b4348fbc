import { type ByteString, noBytes, toBase64 } from "@quorate/proto/internal/values";
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { useApp } from "../../app.js";
import { rangeOfPrefix } from "../../bytes/key-range.js";
import { countCommand, duCommand } from "../../commands/command.js";
import { translate, formatBytes } from "../../language/translate.js";
import { readableParts } from "../../member/permissions.js";
import { readDiskUsage } from "../../member/usage.js";
import { BytesForm } from "../../components/bytes-form.js";
import { CommandLines } from "../../components/command-line.js";
import { usePolled } from "../../components/polled.js";
import { ErrorAlert } from "../../components/error-alert.js";
import { ScreenHeader } from "../../components/screen-header.js";
import { EscapedBytes } from "../../components/escaped-bytes.js";
import { urlOf, urlOfKey, bytesInRoute, navigate, route } from "../../route.js";
import { type Usage, countKeys, type UsageBreakdown, entriesMax, sizesOf, weightOf } from "./measure-store.js";

/** Shows the folders and keys under a prefix by size, largest first. */
export function StorageScreen() {
  const { connection, store, session } = useApp();
  const permissionSet = session.rights.value;
  const prefix = bytesInRoute(route.value, "prefix") ?? noBytes;
  const readable = readableParts(permissionSet, rangeOfPrefix(prefix));
  const [percent, onProgress] = useState(0);
  // `repeats` counts requests for the same prefix. Like any change of `about`, each discards the result and loads
  // again.
  const [repeats, setRepeats] = useState(0);
  const { value, error } = usePolled(
    async (stop) =>
      permissionSet.isRoot
        ? sizesOf(await readDiskUsage(connection, { prefix, limit: entriesMax }, { stop, onProgress }), prefix)
        : countKeys(store, prefix, stop),
    { about: [prefix, permissionSet, repeats] },
  );
  const show = (next: ByteString): void =>
    next === prefix ? setRepeats(repeats + 1) : navigate("storage", { prefix: next });
  return (
    <>
      <ScreenHeader title={translate("Storage usage")} />
      <BytesForm label={translate("Key prefix")} value={prefix} submitLabel={translate("Show")} onSubmit={show} />
      {readable.length === 0 ? (
        <p class="faint">{translate("You have no read permission for this prefix.")}</p>
      ) : value !== undefined ? (
        <UsageList {...value} />
      ) : error !== undefined ? (
        <ErrorAlert error={error} />
      ) : (
        <p class="faint">
          {translate("Counting…")} {permissionSet.isRoot ? `${percent} %` : ""}
        </p>
      )}
      <CommandLines
        commands={permissionSet.isRoot ? [duCommand(prefix, `--limit=${entriesMax}`)] : readable.map(countCommand)}
      />
    </>
  );
}

/** `rest` is the usage that is not listed. The weight of an entry is its size, or its key count if that is unknown. */
function UsageList({ total: { keys, bytes }, entries, rest }: UsageBreakdown) {
  const maxWeight = Math.max(1, ...entries.map(weightOf), rest === undefined ? 0 : weightOf(rest));
  return (
    <>
      <p class="faint">
        {bytes === undefined
          ? translate("{keys} {keys|key|keys} that you may read. Only users with the role root may ask for sizes.", {
              keys,
            })
          : translate(
              "{keys} {keys|key|keys}, {size}. Sizes are those of keys and values, uncompressed and without history.",
              {
                keys,
                size: formatBytes(bytes),
              },
            )}
      </p>
      <ul class="shares">
        {entries.map((share) => (
          <UsageRow key={`${share.isFolder}${share.name}`} amount={share} maxWeight={maxWeight}>
            <a href={share.isFolder ? urlOf("storage", { prefix: toBase64(share.name) }) : urlOfKey(share.name)}>
              <EscapedBytes bytes={share.name} />
            </a>
          </UsageRow>
        ))}
        {rest === undefined ? undefined : (
          <UsageRow amount={rest} maxWeight={maxWeight}>
            {translate("All other folders and keys")}
          </UsageRow>
        )}
      </ul>
    </>
  );
}

function UsageRow({ amount, maxWeight, children }: { amount: Usage; maxWeight: number; children: ComponentChildren }) {
  return (
    <li>
      <span class="name">{children}</span>
      <span class="number">{translate("{keys} {keys|key|keys}", { keys: amount.keys })}</span>
      {amount.bytes === undefined ? undefined : <span class="number">{formatBytes(amount.bytes)}</span>}
      <span class="bar">
        <span style={{ width: `${(100 * weightOf(amount)) / maxWeight}%` }} />
      </span>
    </li>
  );
}
