import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { useApp } from "../../app.js";
import { type ByteString, fromBase64, noBytes, toBase64 } from "../../bytes/byte-string.js";
import { duCommand } from "../../commands/command.js";
import { say, sayBytes, sayNumber } from "../../language/say.js";
import { type DiskUsage, type PrefixUsage, readDiskUsage } from "../../member/usage.js";
import { BytesForm } from "../../parts/bytes-form.js";
import { CommandLine } from "../../parts/command-line.js";
import { usePolled } from "../../parts/polled.js";
import { Problem } from "../../parts/problem.js";
import { ShownBytes } from "../../parts/shown-bytes.js";
import { addressOf, addressOfKey, bytesInRoute, route } from "../../route.js";
import { UsageTable, WithBar } from "./usage-table.js";

const addressOfScan = (prefix: ByteString): string => addressOf("usage", { prefix: toBase64(prefix) });
const size = (bytes = "0"): string => sayBytes(Number(bytes));

/** Shows the disk usage under a prefix. A scan reads the whole database, so it starts only on request. */
export function SpacePanel() {
  const prefix = bytesInRoute(route.value, "prefix");
  const [repeats, setRepeats] = useState(0);
  const scan = (next: ByteString): void => {
    if (next === prefix) setRepeats(repeats + 1);
    else location.hash = addressOfScan(next);
  };
  return (
    <>
      <h2>{say("Space by prefix")}</h2>
      <BytesForm label={say("Key prefix")} value={prefix ?? noBytes} verb={say("Scan")} onSend={scan} />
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
    <progress aria-label={say("Scan")} max={100} value={percent} />
  ) : (
    <Problem error={error} />
  );
}

function Report({ report }: { report: DiskUsage }) {
  const { total = {}, prefixes = [], largest_keys: largestKeys = [], quota_bytes: quotaBytes } = report;
  const rowOf = (name: ComponentChildren, { stored_bytes: stored = "0", ...usage }: PrefixUsage) => ({
    texts: [name],
    figures: [
      sayNumber(Number(usage.keys ?? 0)),
      size(usage.live_bytes),
      size(usage.history_bytes),
      <WithBar key="stored" text={size(stored)} share={Number(stored) / Number(total.stored_bytes ?? 1)} />,
      quotaBytes === undefined ? "–" : `${((100 * Number(stored)) / Number(quotaBytes)).toFixed(1)} %`,
    ],
  });
  const link = (bytes: ByteString, isPrefix = bytes.endsWith("/")) => (
    <a href={isPrefix ? addressOfScan(bytes) : addressOfKey(bytes)}>
      <ShownBytes bytes={bytes} />
    </a>
  );
  return (
    <>
      <UsageTable
        label={say("Space by prefix")}
        head={{
          texts: [say("Key prefix")],
          figures: [say("Keys"), say("Live data"), say("History"), say("Stored"), say("Share of quota")],
        }}
        rows={[...prefixes.map((one) => rowOf(link(fromBase64(one.prefix)), one)), rowOf(say("(total)"), total)]}
      />
      {report.more === true ? (
        <p class="faint">
          {say("The total includes further prefixes.")}{" "}
          {report.missed_bytes_max &&
            say("One with up to {size} may be missing.", { size: size(report.missed_bytes_max) })}
        </p>
      ) : undefined}
      <UsageTable
        label={say("Largest keys")}
        head={{ texts: [say("Largest keys")], figures: [say("Live data")] }}
        rows={largestKeys.map(({ key, truncated = false, live_bytes: bytes }) => ({
          texts: [link(fromBase64(key), truncated)],
          figures: [size(bytes)],
        }))}
      />
    </>
  );
}
