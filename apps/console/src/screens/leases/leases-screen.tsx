import { useCallback, useEffect, useMemo, useState } from "preact/hooks";
import { useApp } from "../../app.js";
import type { ByteString } from "../../bytes/byte-string.js";
import { plainCommand } from "../../commands/command.js";
import { say, sayDuration } from "../../language/say.js";
import { CommandLine } from "../../parts/command-line.js";
import { Problem } from "../../parts/problem.js";
import { LongList } from "../../parts/long-list.js";
import { usePolled } from "../../parts/polled.js";
import { ScreenHead } from "../../parts/screen-head.js";
import { ShownBytes } from "../../parts/shown-bytes.js";
import { addressOf, go, route } from "../../route.js";
import { type Lease, readLease } from "./lease.js";
import { LeaseDialog } from "./lease-dialog.js";

const rowHeight = 44;
const listEveryMs = 5000;
const detailsEveryMs = 4000;

/** Lists the leases with their remaining TTL and attached keys. */
export function LeasesScreen() {
  const { connection } = useApp();
  const listed = usePolled(
    async (signal) =>
      (await connection.ask<{ leases?: { ID: string }[] }>("lease/leases", {}, { signal, isPoll: true })).leases ?? [],
    { everyMs: listEveryMs },
  );
  const ids = useMemo(() => (listed.value ?? []).map(({ ID }) => ID), [listed.value]);
  // Details are fetched only for the visible leases.
  const [seen, setSeen] = useState({ first: 0, count: 0 });
  const look = useCallback((first: number, count: number) => setSeen({ first, count }), []);
  const shown = ids.slice(seen.first, seen.first + seen.count);
  const details = usePolled(
    (signal) => Promise.all(shown.map((id) => readLease(connection, id, { signal, isPoll: true }))),
    { everyMs: detailsEveryMs, againOn: [shown.join()] },
  );
  const leases = new Map(details.value?.map((lease) => [lease.id, lease]));
  const chosen = route.value.values.get("lease") ?? "";
  const [, setTurn] = useState(0);
  useEffect(() => {
    const timer = setInterval(() => setTurn((one) => one + 1), 1000);
    return () => clearInterval(timer);
  }, []);
  return (
    <>
      <ScreenHead title={say("Leases")} />
      <Problem error={listed.error ?? details.error} />
      <p class="faint">
        {listed.value === undefined
          ? ""
          : ids.length === 0
            ? say("There are no leases. When a lease expires, its keys are deleted.")
            : say("{count} {count|lease|leases}. When a lease expires, its keys are deleted.", {
                count: ids.length,
              })}
      </p>
      <div class="lease headings">
        <span class="id">{say("Id")}</span>
        <span>{say("Remaining TTL")}</span>
        <span>{say("Keys")}</span>
      </div>
      <LongList
        class="leases"
        count={ids.length}
        rowHeight={rowHeight}
        onSeen={look}
        render={(first, count) =>
          ids.slice(first, first + count).map((id) => <LeaseRow key={id} id={id} lease={leases.get(id)} />)
        }
      />
      <CommandLine command={plainCommand("lease", "list")} />
      {/^\d+$/.test(chosen) ? <LeaseDialog key={chosen} id={chosen} onClose={() => go("leases")} /> : undefined}
    </>
  );
}

const urgentShare = 0.25;

function LeaseRow({ id, lease }: { id: string; lease: Lease | undefined }) {
  const left = lease === undefined ? 0 : Math.max(0, (lease.endsMs - Date.now()) / 1000);
  const share = lease === undefined ? 0 : Math.min(1, left / Math.max(1, lease.grantedSeconds));
  return (
    <a class="lease" href={addressOf("leases", { lease: id })} style={{ height: `${rowHeight}px` }}>
      <code class="id">{BigInt(id).toString(16)}</code>
      <span class="left">
        {lease === undefined ? "…" : lease.isGone ? say("ended") : sayDuration(left)}
        <span class={`bar ${share < urgentShare ? "urgent" : ""}`}>
          <span style={{ width: `${share * 100}%` }} />
        </span>
      </span>
      <span class="name">
        {lease === undefined ? undefined : lease.keys.length === 0 ? (
          <span class="faint">{say("no keys")}</span>
        ) : (
          <>
            <ShownBytes bytes={lease.keys[0] as ByteString} />
            {lease.keys.length > 1 ? (
              <span class="faint"> {say("and {more} more", { more: lease.keys.length - 1 })}</span>
            ) : undefined}
          </>
        )}
      </span>
    </a>
  );
}
