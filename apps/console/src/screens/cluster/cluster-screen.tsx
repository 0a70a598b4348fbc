import { useEffect, useState } from "preact/hooks";
import { useApp } from "../../app.js";
import { plainCommand } from "../../commands/command.js";
import { translate } from "../../language/translate.js";
import { needsToken } from "../../member/gateway.js";
import { alarmsOf, type MemberHealth } from "../../member/health.js";
import { CommandLine } from "../../components/command-line.js";
import { Icon } from "../../components/icon.js";
import { usePolled } from "../../components/polled.js";
import { ErrorAlert } from "../../components/error-alert.js";
import { ScreenHeader } from "../../components/screen-header.js";
import { AlarmList } from "./alarm-list.js";
import { LatencyChart } from "./latency-chart.js";
import { AddMember } from "./add-member.js";
import { BackupPanel } from "./backup-panel.js";
import { Diagnosis } from "./diagnosis.js";
import { LeaderChanges } from "./leader-changes.js";
import { LinkMap } from "./link-map.js";
import { hexId, type MemberAction, MemberActionDialog } from "./member-actions.js";
import { memberStatsOf } from "./member-stats.js";
import { Migration } from "./migration.js";
import { quorumOf } from "./quorum.js";
import { RoundTrips } from "./round-trips.js";
import { SettingsPanel } from "./settings-panel.js";
import { CompactDialog } from "./space-dialogs.js";
import { WitnessPanel } from "./witness-panel.js";

type PendingAction = Readonly<{ action: MemberAction; health: MemberHealth }>;

const diagnosisEveryMs = 15_000;
/** The shorter interval while a member is unresponsive, so that the warning clears soon after it returns. */
const unresponsivePollEveryMs = 4000;

/** Shows the members with their health and the cluster's diagnosis, and offers the administrative actions. */
export function ClusterScreen() {
  const { health, diagnostics, isReadOnly, session } = useApp();
  const members = health.members.value;
  const [pendingAction, setPendingAction] = useState<PendingAction>();
  const [isAdding, setAdding] = useState(false);
  const [isCompacting, setCompacting] = useState(false);
  const { leader } = quorumOf(members);
  // Every user sees the alarms, whereas only root gets a diagnosis.
  const hasAlarm = alarmsOf(members) !== "";
  const mayChange = !isReadOnly.value && session.rights.value.isRoot;
  const mayDiagnose = diagnostics.isAvailable.value && session.rights.value.isRoot;
  // A member is `silent` if it has not responded to the diagnosis.
  const [hasSilent, setSilent] = useState(false);
  const { value: diagnosis } = usePolled(async (stop) => (mayDiagnose ? diagnostics.diagnosis(stop) : undefined), {
    everyMs: hasSilent ? unresponsivePollEveryMs : diagnosisEveryMs,
    // A change of `about` discards the result. A diagnosis from before a member has gone or returned, or an alarm has
    // changed, would contradict the rest of the screen.
    about: [mayDiagnose, hasAlarm, members.map(({ isResponding }) => isResponding).join()],
    refetchOn: [leader],
  });
  const conditions = diagnosis?.members ?? [];
  useEffect(() => {
    if (diagnosis !== undefined) setSilent(conditions.some(({ silent }) => silent === true));
  }, [diagnosis]);
  const links = diagnosis?.network?.links ?? [];
  const causes = diagnosis?.analysis?.causes ?? [];
  const hasProblem = hasAlarm || causes[0]?.finding.severity !== undefined;
  const summary =
    members.length === 0 ? (
      <p class="faint">{translate("Loading member status…")}</p>
    ) : (
      <ClusterSummary members={members} hasProblem={hasProblem} risk={diagnosis?.analysis?.risk} />
    );
  return (
    <>
      <ScreenHeader title={translate("Cluster")}>
        {mayChange ? (
          <span class="buttons">
            <button type="button" onClick={() => setCompacting(true)}>
              {translate("Compact the history")}
            </button>
            <button type="button" onClick={() => setAdding(true)}>
              <Icon name="plus" size={16} /> {translate("Add a member")}
            </button>
          </span>
        ) : undefined}
      </ScreenHeader>
      <AlarmList mayChange={mayChange} />
      {hasProblem ? undefined : summary}
      <Diagnosis causes={causes} />
      {hasProblem ? summary : undefined}
      {mayDiagnose ? <Migration /> : undefined}
      <div class="members">
        {members.map((one) => (
          <MemberCard
            key={one.member.id}
            health={one}
            // The diagnosis also covers members that this browser cannot reach.
            version={one.version ?? conditions.find(({ member_id: id }) => id === one.member.id)?.version}
            onAction={mayChange ? (action) => setPendingAction({ action, health: one }) : undefined}
          />
        ))}
      </div>
      {mayChange || members.length === 0 ? undefined : (
        <p class="faint">
          {isReadOnly.value
            ? translate("This console is read-only and cannot change the cluster.")
            : translate("Only users with the role root may change the cluster.")}
        </p>
      )}
      {links.length > 0 ? (
        <LinkMap links={links} leader={leader} members={conditions} />
      ) : (
        <RoundTrips members={members} />
      )}
      <LeaderChanges changes={diagnosis?.network?.leader_changes ?? []} members={conditions} />
      <WitnessPanel members={conditions} />
      <BackupPanel members={conditions} />
      <CommandLine
        command={{ ...plainCommand("endpoint", "status", "--cluster", "-w", "table"), visitsMembers: true }}
      />
      <SettingsPanel members={conditions} />
      {pendingAction === undefined ? undefined : (
        <MemberActionDialog {...pendingAction} onClose={() => setPendingAction(undefined)} />
      )}
      {isCompacting ? <CompactDialog onClose={() => setCompacting(false)} /> : undefined}
      {isAdding ? <AddMember onClose={() => setAdding(false)} /> : undefined}
    </>
  );
}

type ClusterSummaryProps = Readonly<{
  members: readonly MemberHealth[];
  hasProblem: boolean;
  /** The diagnosis' sentence on what one more failure would cost. */
  risk: string | undefined;
}>;

/**
 * The state of the cluster in a sentence or two. It is the headline unless there is an alarm or a diagnosed problem.
 */
function ClusterSummary({ members, hasProblem, risk }: ClusterSummaryProps) {
  // `spare` is the number of further failures that the cluster tolerates. It is negative if this browser reaches no
  // quorum.
  const { voters, responding: answering, majority, leader, hasStatus, hasWitness, spare } = quorumOf(members);
  const name = members.find(({ member }) => member.id === leader)?.member.name ?? "";
  // A leader steps down without a quorum, so having one proves a quorum, however few members this browser reaches.
  const isWorking = leader !== undefined;
  const state = !isWorking
    ? hasStatus
      ? "bad"
      : "careful"
    : hasProblem
      ? "note"
      : answering < voters
        ? "careful"
        : "good";
  return (
    <p class={`verdict ${state}`}>
      <strong>
        {!isWorking
          ? hasStatus
            ? translate("The reachable members have no leader: writes are unavailable.")
            : translate("No member has reported its status, so the state of the cluster is unknown.")
          : answering < voters
            ? translate("{answering} of {voters} voting members are reachable from this browser.", {
                answering,
                voters,
              })
            : hasProblem
              ? translate("The leader is {name}.", { name })
              : translate("All members are reachable. The leader is {name}.", { name })}
      </strong>{" "}
      {hasWitness
        ? translate("The witness lets one of the two voters continue alone.")
        : translate("The quorum is {majority} of {voters}.", { majority, voters })}{" "}
      {!isWorking
        ? ""
        : (risk ??
          (spare < 0
            ? translate("The leader is {name}.", { name })
            : spare > 0
              ? translate("Further member failures tolerated: {spare}.", { spare })
              : hasWitness
                ? translate("One more failure can stop writes.")
                : translate("One more failure loses the quorum and stops writes.")))}
    </p>
  );
}

type CardProps = Readonly<{
  health: MemberHealth;
  version: string | undefined;
  onAction: ((action: MemberAction) => void) | undefined;
}>;

function MemberCard({ health, version, onAction }: CardProps) {
  const app = useApp();
  const { member, status, isResponding, rejection, origin } = health;
  const members = app.health.members.value;
  const { leader, hasStatus } = quorumOf(members);
  const isLeader = leader === member.id;
  const voterRole = !isResponding ? translate("Unreachable") : hasStatus ? translate("Follower") : translate("Unknown");
  const role = isLeader ? translate("Leader") : member.isLearner ? translate("Learner") : voterRole;
  const logInAgain = (): void => {
    app.connection.needsLogin.value = true;
  };
  const stats = memberStatsOf(health, members);
  const unknown = translate("Unknown");
  return (
    <section class={`member ${isResponding ? "" : "silent"}`} aria-label={member.name || hexId(member.id)}>
      <header>
        <h2>{member.name || translate("Not started yet")}</h2>
        <span class={`tag ${isLeader ? "leader" : ""}`}>{role}</span>
        {connectedTo(app.connection.origin.value, origin) ? (
          <span class="tag">{translate("Serves this page")}</span>
        ) : undefined}
      </header>
      {isResponding ? undefined : <UnreachableReason origin={origin} />}
      {needsToken(rejection) ? (
        <p class="faint">
          {translate("The member responds, but does not know your login, for example because it has restarted.")}{" "}
          <button type="button" class="link" onClick={logInAgain}>
            {translate("Log in again")}
          </button>
        </p>
      ) : (
        <ErrorAlert error={rejection} />
      )}
      <LatencyChart samples={health.samples} />
      <dl>
        <dt>{translate("Replication lag")}</dt>
        <dd>{stats?.lag ?? unknown}</dd>
        <dt>{translate("Database size")}</dt>
        <dd>{stats?.size ?? unknown}</dd>
        <dt>{translate("In use")}</dt>
        <dd>{stats?.inUse ?? unknown}</dd>
        <dt>{translate("Quota used")}</dt>
        <dd>{stats?.quota ?? unknown}</dd>
        <dt>Quorate</dt>
        <dd>{version ?? unknown}</dd>
        <dt>etcd API</dt>
        <dd>{status?.version ?? unknown}</dd>
        <dt>{translate("Term and index")}</dt>
        <dd>{stats?.position ?? unknown}</dd>
        <dt>{translate("Id")}</dt>
        <dd>
          <code>{hexId(member.id)}</code>
        </dd>
        <dt>{translate("Addresses")}</dt>
        <dd class="addresses">{[...member.clientUrls, ...member.peerUrls].join(" ")}</dd>
      </dl>
      {onAction === undefined ? undefined : (
        <footer class="buttons">
          {member.isLearner ? (
            <button type="button" onClick={() => onAction("promote")}>
              {translate("Promote")}
            </button>
          ) : isLeader || !isResponding || leader === undefined ? undefined : (
            <button type="button" onClick={() => onAction("lead")}>
              {translate("Make leader")}
            </button>
          )}
          {isResponding ? (
            <button type="button" onClick={() => onAction("defragment")}>
              {translate("Defragment")}
            </button>
          ) : undefined}
          <button type="button" onClick={() => onAction("remove")}>
            {translate("Remove")}
          </button>
        </footer>
      )}
    </section>
  );
}

/** Why a member has not responded, as far as the page knows. */
function UnreachableReason({ origin }: { origin: string | undefined }) {
  const { blockedOrigins } = useApp().connection;
  if (origin === undefined) return <p class="problem">{translate("The member has not advertised any client URLs.")}</p>;
  const url = origin || location.origin;
  return blockedOrigins.value.has(origin) ? (
    <p class="faint">
      {translate("The page's security policy does not list {url}. If this address is new, reload the page.", { url })}{" "}
      <button type="button" class="link" onClick={() => location.reload()}>
        {translate("Reload")}
      </button>
    </p>
  ) : (
    <p class="problem">
      {translate(
        "This browser cannot reach the member at {url}. It may be down, or reachable only from another network.",
        {
          url,
        },
      )}
    </p>
  );
}

function connectedTo(current: string, origin: string | undefined): boolean {
  return origin === current;
}
