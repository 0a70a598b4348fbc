import { useSignalEffect } from "@preact/signals";
import type { ComponentType } from "preact";
import { useEffect, useState } from "preact/hooks";
import { useApp } from "./app.js";
import icon from "./icon.svg";
import { language, translate } from "./language/translate.js";
import { NoResponseError } from "./member/gateway.js";
import { CertificateHelp } from "./components/certificate-help.js";
import { ConnectionBanner } from "./components/connection-banner.js";
import { Dialog } from "./components/dialog.js";
import { Icon, type IconName } from "./components/icon.js";
import { LoginDialog } from "./components/login-dialog.js";
import { usePolled } from "./components/polled.js";
import { Preferences } from "./components/preferences.js";
import { ErrorAlert } from "./components/error-alert.js";
import { ScreenHeader } from "./components/screen-header.js";
import { useOfferedScreens } from "./offered-screens.js";
import { urlOf, route } from "./route.js";
import { AccessScreen } from "./screens/access/access-screen.js";
import { ClusterScreen } from "./screens/cluster/cluster-screen.js";
import { KeysScreen } from "./screens/keys/keys-screen.js";
import { LeasesScreen } from "./screens/leases/leases-screen.js";
import { RequestsScreen } from "./screens/requests/requests-screen.js";
import { StorageScreen } from "./screens/storage/storage-screen.js";
import { UsageScreen } from "./screens/usage/usage-screen.js";
import { WatchScreen } from "./screens/watch/watch-screen.js";

type Screen = Readonly<{ name: string; icon: IconName; title: () => string; view: ComponentType; needsRoot?: boolean }>;

const screens: readonly Screen[] = [
  { name: "cluster", icon: "cluster", title: () => translate("Cluster"), view: ClusterScreen },
  { name: "keys", icon: "keys", title: () => translate("Keys"), view: KeysScreen },
  { name: "watch", icon: "watch", title: () => translate("Watch"), view: WatchScreen },
  { name: "leases", icon: "leases", title: () => translate("Leases"), view: LeasesScreen },
  { name: "access", icon: "access", title: () => translate("Access"), view: AccessScreen },
  { name: "storage", icon: "storage", title: () => translate("Storage"), view: StorageScreen },
  { name: "usage", icon: "usage", title: () => translate("Usage"), view: UsageScreen, needsRoot: true },
  { name: "requests", icon: "requests", title: () => translate("Requests"), view: RequestsScreen, needsRoot: true },
];

const healthEveryMs = 3000;
const tokenKeepAliveEveryMs = 60_000;
const noticeMs = 6000;

/** The layout around every screen: navigation, connection status and login. It also runs the global polls. */
export function Shell() {
  const app = useApp();
  const { session, connection, health, diagnostics } = app;
  const [isShowingPreferences, setShowingPreferences] = useState(false);
  usePolled(async () => {
    const response = await fetch("settings.json").catch((error: unknown) =>
      Promise.reject(new NoResponseError(String(error))),
    );
    const settings = (await response.json()) as { isReadOnly?: boolean };
    app.isReadOnly.value = settings.isReadOnly === true;
  });
  const needsLogin = connection.needsLogin.value;
  usePolled((stop) => session.refresh(stop), {
    // Reading permissions costs Raft log entries, so it is polled only while a login is needed.
    everyMs: needsLogin ? healthEveryMs : undefined,
    refetchOn: [route.value.screen, health.authRevision.value],
  });
  const healthPoll = usePolled((stop) => health.refresh(stop), { everyMs: healthEveryMs });
  useEffect(() => {
    const timer = setInterval(() => session.keepTokenAlive(), tokenKeepAliveEveryMs);
    return () => clearInterval(timer);
  }, [session]);
  usePolled(() => diagnostics.detect());
  useEffect(() => {
    // Events link to their keys, so the watch keeps running on the keys screen.
    if (!["watch", "keys"].includes(route.value.screen)) app.watch.end();
  }, [app, route.value.screen]);
  const offeredNames = useOfferedScreens();
  const offered = screens.filter(({ name }) => offeredNames.has(name));
  useEffect(() => {
    document.documentElement.lang = language.value === "zh" ? "zh-CN" : "en";
  }, [language.value]);
  const screen = screens.find(({ name }) => name === route.value.screen) ?? screens[0];
  // While a login is needed, the screen is hidden behind the login dialog.
  const isLocked = needsLogin && !connection.needsCertificate.value;
  const title = screen?.title() ?? "";
  useEffect(() => {
    document.title = `${title} · Quorate`;
  }, [title]);
  return (
    <div class="shell">
      <button type="button" class="skip" onClick={() => document.getElementById("main")?.focus()}>
        {translate("Skip to the content")}
      </button>
      <nav aria-label={translate("Screens")}>
        <a class="brand" href={urlOf("cluster")}>
          <img src={icon} alt="" width="28" height="28" />
          Quorate
        </a>
        <ul>
          {offered.map(({ name, icon: picture, title: titleOf }) => (
            <li key={name}>
              <a href={urlOf(name)} aria-current={name === screen?.name ? "page" : undefined}>
                <Icon name={picture} />
                <span>{titleOf()}</span>
              </a>
            </li>
          ))}
          <li class="for-phones">
            <button type="button" onClick={() => setShowingPreferences(true)}>
              <Icon name="sun" />
              <span>{translate("More")}</span>
            </button>
          </li>
        </ul>
        <Preferences />
      </nav>
      <main id="main" tabIndex={-1} class={isLocked ? "locked" : ""}>
        <ConnectionBanner />
        {connection.needsCertificate.value ? (
          <CertificateHelp />
        ) : (
          <>
            <ErrorAlert error={connection.state.value.kind === "lost" ? undefined : healthPoll.error} />
            {screen === undefined ? undefined : screen.needsRoot === true && !session.rights.value.isRoot ? (
              <>
                <ScreenHeader title={title} />
                <p class="faint">{translate("This screen is for users with the role root.")}</p>
              </>
            ) : (
              <screen.view />
            )}
          </>
        )}
      </main>
      {isShowingPreferences ? (
        <Dialog title={translate("More")} onClose={() => setShowingPreferences(false)}>
          <Preferences />
          <div class="buttons">
            <button type="button" onClick={() => setShowingPreferences(false)}>
              {translate("Close")}
            </button>
          </div>
        </Dialog>
      ) : undefined}
      <Notice />
      {isLocked ? <LoginDialog /> : undefined}
    </div>
  );
}

/** Briefly shows the confirmation of the last action. */
function Notice() {
  const { notice } = useApp();
  useSignalEffect(() => {
    if (notice.value === undefined) return;
    const timer = setTimeout(() => {
      notice.value = undefined;
    }, noticeMs);
    return () => clearTimeout(timer);
  });
  return (
    <div class="notice" role="status">
      {notice.value}
    </div>
  );
}
