import type { ByteString } from "@quorate/proto/internal/values";
import { useCallback, useEffect, useState } from "preact/hooks";
import { useApp } from "../../app.js";
import { plainCommand } from "../../commands/command.js";
import { translate, formatDuration } from "../../language/translate.js";
import { CommandLine } from "../../components/command-line.js";
import { ErrorAlert } from "../../components/error-alert.js";
import { VirtualList } from "../../components/virtual-list.js";
import { usePolled } from "../../components/polled.js";
import { ScreenHeader } from "../../components/screen-header.js";
import { KeyName } from "../../components/key-name.js";
import { urlOf, navigate, route } from "../../route.js";
import { type Lease, listLeases, readLease } from "./lease.js";
import { LeaseDialog } from "./lease-dialog.js";

const rowHeightMin = 44;
const listEveryMs = 5000;
const detailsEveryMs = 4000;

/** Lists the leases with their remaining TTL and attached keys. */
export function LeasesScreen() {
  const { connection } = useApp();
  const listed = usePolled((signal) => listLeases(connection, signal), { everyMs: listEveryMs });
  const ids = typeof listed.value === "object" ? listed.value : [];
  // Details are fetched only for the visible leases.
  const [visibleRange, setVisibleRange] = useState({ first: 0, count: 0 });
  const onRangeChange = useCallback((first: number, count: number) => setVisibleRange({ first, count }), []);
  const shown = ids.slice(visibleRange.first, visibleRange.first + visibleRange.count);
  const details = usePolled(
    (signal) => Promise.all(shown.map((id) => readLease(connection, id, { signal, isPoll: true }))),
    { everyMs: detailsEveryMs, refetchOn: [shown.join()] },
  );
  const leases = new Map(details.value?.map((lease) => [lease.id, lease]));
  const chosen = route.value.values.get("lease") ?? "";
  const [, forceRender] = useState(0);
  useEffect(() => {
    const timer = setInterval(() => forceRender((one) => one + 1), 1000);
    return () => clearInterval(timer);
  }, []);
  const dialog = /^\d+$/.test(chosen) ? (
    <LeaseDialog key={chosen} id={chosen} onClose={() => navigate("leases")} />
  ) : undefined;
  return (
    <>
      <ScreenHeader title={translate("Leases")} />
      <ErrorAlert error={listed.error ?? details.error} />
      {listed.value === "denied" ? (
        <p class="faint">
          {translate(
            "Listing the leases requires read permission for all of their keys. To see the lease of one key, open that key.",
          )}
        </p>
      ) : (
        <>
          <p class="faint">
            {listed.value === undefined
              ? ""
              : ids.length === 0
                ? translate("There are no leases. When a lease expires, its keys are deleted.")
                : translate("{count} {count|lease|leases}. When a lease expires, its keys are deleted.", {
                    count: ids.length,
                  })}
          </p>
          <div class="lease headings">
            <span class="id">{translate("Id")}</span>
            <span>{translate("Remaining TTL")}</span>
            <span>{translate("Keys")}</span>
          </div>
          <VirtualList
            class="leases"
            count={ids.length}
            rowHeightMin={rowHeightMin}
            onRangeChange={onRangeChange}
            render={(first, count) =>
              ids.slice(first, first + count).map((id) => <LeaseRow key={id} id={id} lease={leases.get(id)} />)
            }
          />
          <CommandLine command={plainCommand("lease", "list")} />
        </>
      )}
      {dialog}
    </>
  );
}

/** A lease is highlighted when less than this fraction of its TTL is left. */
const urgentShare = 0.25;

function LeaseRow({ id, lease }: { id: string; lease: Lease | undefined }) {
  const left = lease === undefined ? 0 : Math.max(0, (lease.expiresAtMs - Date.now()) / 1000);
  const share = lease === undefined ? 0 : Math.min(1, left / Math.max(1, lease.grantedSeconds));
  return (
    <a class="lease" href={urlOf("leases", { lease: id })}>
      <code class="id">{BigInt(id).toString(16)}</code>
      <span class="left">
        {lease === undefined ? "…" : lease.isGone ? translate("ended") : formatDuration(left)}
        <span class={`bar ${share < urgentShare ? "urgent" : ""}`}>
          <span style={{ width: `${share * 100}%` }} />
        </span>
      </span>
      <span class="attached">
        {lease === undefined ? undefined : lease.keys.length === 0 ? (
          <span class="faint">{translate("no keys")}</span>
        ) : (
          <>
            <KeyName bytes={lease.keys[0] as ByteString} />
            {lease.keys.length > 1 ? (
              <span class="faint"> {translate("and {more} more", { more: lease.keys.length - 1 })}</span>
            ) : undefined}
          </>
        )}
      </span>
    </a>
  );
}
