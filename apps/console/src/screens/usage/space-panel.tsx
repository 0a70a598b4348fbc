import { type ByteString, fromBase64, noBytes, toBase64 } from "@quorate/proto/internal/values";
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { useApp } from "../../app.js";
import { duCommand } from "../../commands/command.js";
import { translate, formatBytes, formatNumber } from "../../language/translate.js";
import { type DiskUsage, type PrefixUsage, readDiskUsage } from "../../member/usage.js";
import { BytesForm } from "../../components/bytes-form.js";
import { CommandLine } from "../../components/command-line.js";
import { usePolled } from "../../components/polled.js";
import { ErrorAlert } from "../../components/error-alert.js";
import { EscapedBytes } from "../../components/escaped-bytes.js";
import { urlOf, urlOfKey, bytesInRoute, route } from "../../route.js";
import { UsageTable, WithBar } from "./usage-table.js";

const urlOfScan = (prefix: ByteString): string => urlOf("usage", { prefix: toBase64(prefix) });
const size = (bytes = "0"): string => formatBytes(Number(bytes));

/** Shows the disk usage under a prefix. A scan reads the whole database, so it starts only on request. */
export function SpacePanel() {
  const prefix = bytesInRoute(route.value, "prefix");
  // Counts the requests for the same prefix. It is part of the `key` of `Scan`, so each one starts a new scan.
  const [repeats, setRepeats] = useState(0);
  const scan = (next: ByteString): void => {
    if (next === prefix) setRepeats(repeats + 1);
    else location.hash = urlOfScan(next);
  };
  return (
    <>
      <h2>{translate("Space by prefix")}</h2>
      <BytesForm
        label={translate("Key prefix")}
        value={prefix ?? noBytes}
        submitLabel={translate("Scan")}
        onSubmit={scan}
      />
      {prefix === undefined ? undefined : <Scan key={`${repeats} ${prefix}`} prefix={prefix} />}
      <CommandLine command={duCommand(prefix ?? noBytes)} />
    </>
  );
}

function Scan({ prefix }: { prefix: ByteString }) {
  const { connection } = useApp();
  const [percent, onProgress] = useState(0);
  const { value, error } = usePolled((stop) => readDiskUsage(connection, { prefix }, { stop, onProgress }));
  if (value !== undefined) return <Report report={value} />;
  return error === undefined ? (
    <progress aria-label={translate("Scan")} max={100} value={percent} />
  ) : (
    <ErrorAlert error={error} />
  );
}

function Report({ report }: { report: DiskUsage }) {
  const { total = {}, prefixes = [], largest_keys: largestKeys = [], quota_bytes: quotaBytes } = report;
  const rowOf = (name: ComponentChildren, { stored_bytes: stored = "0", ...usage }: PrefixUsage) => ({
    texts: [name],
    figures: [
      formatNumber(Number(usage.keys ?? 0)),
      size(usage.live_bytes),
      size(usage.history_bytes),
      <WithBar key="stored" text={size(stored)} share={Number(stored) / Number(total.stored_bytes ?? 1)} />,
      quotaBytes === undefined ? "–" : `${((100 * Number(stored)) / Number(quotaBytes)).toFixed(1)} %`,
    ],
  });
  const link = (bytes: ByteString, isPrefix = bytes.endsWith("/")) => (
    <a href={isPrefix ? urlOfScan(bytes) : urlOfKey(bytes)}>
      <EscapedBytes bytes={bytes} />
    </a>
  );
  return (
    <>
      <UsageTable
        label={translate("Space by prefix")}
        header={{
          texts: [translate("Key prefix")],
          figures: [
            translate("Keys"),
            translate("Live data"),
            translate("History"),
            translate("Stored"),
            translate("Share of quota"),
          ],
        }}
        rows={[...prefixes.map((one) => rowOf(link(fromBase64(one.prefix)), one)), rowOf(translate("(total)"), total)]}
      />
      {report.more === true ? (
        <p class="faint">
          {translate("The total includes further prefixes.")}{" "}
          {report.missed_bytes_max &&
            translate("One with up to {size} may be missing.", { size: size(report.missed_bytes_max) })}
        </p>
      ) : undefined}
      <UsageTable
        label={translate("Largest keys")}
        header={{ texts: [translate("Largest keys")], figures: [translate("Live data")] }}
        rows={largestKeys.map(({ key, truncated = false, live_bytes: bytes }) => ({
          texts: [link(fromBase64(key), truncated)],
          figures: [size(bytes)],
        }))}
      />
    </>
  );
}
