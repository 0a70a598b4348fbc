import { useEffect, useState } from "preact/hooks";
import { useApp } from "../../app.js";
import { plainCommand } from "../../commands/command.js";
import { say } from "../../language/say.js";
import { needsToken } from "../../member/gateway.js";
import type { MemberHealth } from "../../member/health.js";
import { CommandLine } from "../../parts/command-line.js";
import { Icon } from "../../parts/icon.js";
import { usePolled } from "../../parts/polled.js";
import { Problem } from "../../parts/problem.js";
import { ScreenHead } from "../../parts/screen-head.js";
import { AlarmList } from "./alarm-list.js";
import { AnswerTimes } from "./answer-times.js";
import { AddMember } from "./add-member.js";
import { BackupPanel } from "./backup-panel.js";
import { Diagnosis } from "./diagnosis.js";
import { LeaderChanges } from "./leader-changes.js";
import { LinkMap } from "./link-map.js";
import { hexId, type MemberAction, MemberActionDialog } from "./member-actions.js";
import { figuresOf } from "./member-figures.js";
import { Migration } from "./migration.js";
import { quorumOf } from "./quorum.js";
import { RoundTrips } from "./round-trips.js";
import { WitnessPanel } from "./witness-panel.js";

type Asked = Readonly<{ action: MemberAction; health: MemberHealth }>;

const diagnosisEveryMs = 15_000;
/** The shorter interval while a member is unresponsive, so that the warning clears soon after it returns. */
const silenceEveryMs = 4000;

/** Shows the members with their health and the cluster's diagnosis, and offers the administrative actions. */
export function ClusterScreen() {
  const { health, insight, isReadOnly, session } = useApp();
  const members = health.members.value;
  const [asked, setAsked] = useState<Asked>();
  const [isAdding, setAdding] = useState(false);
  const { leader } = quorumOf(members);
  const mayChange = !isReadOnly.value && session.rights.value.isRoot;
  const mayDiagnose = insight.isOffered.value && session.rights.value.isRoot;
  const [hasSilent, setSilent] = useState(false);
  const { value: diagnosis } = usePolled(async (stop) => (mayDiagnose ? insight.diagnosis(stop) : undefined), {
    everyMs: hasSilent ? silenceEveryMs : diagnosisEveryMs,
    // A diagnosis from before a member has gone or returned would contradict the member's card.
    about: [mayDiagnose, members.map(({ isAnswering }) => isAnswering).join()],
    againOn: [leader],
  });
  const conditions = diagnosis?.members ?? [];
  useEffect(() => {
    if (diagnosis !== undefined) setSilent(conditions.some(({ silent }) => silent === true));
  }, [diagnosis]);
  const links = diagnosis?.network?.links ?? [];
  const causes = diagnosis?.analysis?.causes ?? [];
  const hasProblem = causes[0]?.finding.severity !== undefined;
  const verdict =
    members.length === 0 ? (
      <p class="faint">{say("Loading member status…")}</p>
    ) : (
      <Verdict members={members} hasProblem={hasProblem} risk={diagnosis?.analysis?.risk} />
    );
  return (
    <>
      <ScreenHead title={say("Cluster")}>
        {mayChange ? (
          <button type="button" onClick={() => setAdding(true)}>
            <Icon name="plus" size={16} /> {say("Add a member")}
          </button>
        ) : undefined}
      </ScreenHead>
      {hasProblem ? undefined : verdict}
      <Diagnosis causes={causes} />
      {hasProblem ? verdict : undefined}
      {mayDiagnose ? <Migration /> : undefined}
      <AlarmList mayChange={mayChange} />
      <div class="members">
        {members.map((one) => (
          <MemberCard
            key={one.member.id}
            health={one}
            // The diagnosis also covers members that this browser cannot reach.
            version={one.version ?? conditions.find(({ member_id: id }) => id === one.member.id)?.version}
            ask={mayChange ? (action) => setAsked({ action, health: one }) : undefined}
          />
        ))}
      </div>
      {mayChange || members.length === 0 ? undefined : (
        <p class="faint">
          {isReadOnly.value
            ? say("This console is read-only and cannot change the cluster.")
            : say("Only users with the role root may change the cluster.")}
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
      {asked === undefined ? undefined : <MemberActionDialog {...asked} onClose={() => setAsked(undefined)} />}
      {isAdding ? <AddMember onClose={() => setAdding(false)} /> : undefined}
    </>
  );
}

type VerdictProps = Readonly<{ members: readonly MemberHealth[]; hasProblem: boolean; risk: string | undefined }>;

/** The state of the cluster in a sentence or two. It is the headline unless the diagnosis has found a problem. */
function Verdict({ members, hasProblem, risk }: VerdictProps) {
  const { voters, answering, majority, leader, hasStatus, hasWitness, spare } = quorumOf(members);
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
            ? say("The reachable members have no leader: writes are unavailable.")
            : say("No member has reported its status, so the state of the cluster is unknown.")
          : answering < voters
            ? say("{answering} of {voters} voting members are reachable from this browser.", { answering, voters })
            : hasProblem
              ? say("The leader is {name}.", { name })
              : say("All members are reachable. The leader is {name}.", { name })}
      </strong>{" "}
      {hasWitness
        ? say("The witness lets one of the two voters continue alone.")
        : say("The quorum is {majority} of {voters}.", { majority, voters })}{" "}
      {!isWorking
        ? ""
        : (risk ??
          (spare < 0
            ? say("The leader is {name}.", { name })
            : spare > 0
              ? say("Further member failures tolerated: {spare}.", { spare })
              : hasWitness
                ? say("One more failure can stop writes.")
                : say("One more failure loses the quorum and stops writes.")))}
    </p>
  );
}

type CardProps = Readonly<{
  health: MemberHealth;
  version: string | undefined;
  ask: ((action: MemberAction) => void) | undefined;
}>;

function MemberCard({ health, version, ask }: CardProps) {
  const app = useApp();
  const { member, status, isAnswering, refusal, origin } = health;
  const members = app.health.members.value;
  const { leader, hasStatus } = quorumOf(members);
  const isLeader = leader === member.id;
  const voterRole = !isAnswering ? say("Unreachable") : hasStatus ? say("Follower") : say("Unknown");
  const role = isLeader ? say("Leader") : member.isLearner ? say("Learner") : voterRole;
  const logInAgain = (): void => {
    app.connection.needsLogin.value = true;
  };
  const figures = figuresOf(health, members);
  const unknown = say("Unknown");
  return (
    <section class={`member ${isAnswering ? "" : "silent"}`} aria-label={member.name || hexId(member.id)}>
      <header>
        <h2>{member.name || say("Not started yet")}</h2>
        <span class={`tag ${isLeader ? "leader" : ""}`}>{role}</span>
        {connectedTo(app.connection.origin.value, origin) ? (
          <span class="tag">{say("Serves this page")}</span>
        ) : undefined}
      </header>
      {isAnswering ? undefined : <Silence origin={origin} />}
      {needsToken(refusal) ? (
        <p class="faint">
          {say("The member responds, but does not know your login, for example because it has restarted.")}{" "}
          <button type="button" class="link" onClick={logInAgain}>
            {say("Log in again")}
          </button>
        </p>
      ) : (
        <Problem error={refusal} />
      )}
      <AnswerTimes samples={health.samples} />
      <dl>
        <dt>{say("Replication lag")}</dt>
        <dd>{figures?.lag ?? unknown}</dd>
        <dt>{say("Database size")}</dt>
        <dd>{figures?.size ?? unknown}</dd>
        <dt>{say("In use")}</dt>
        <dd>{figures?.inUse ?? unknown}</dd>
        <dt>{say("Quota used")}</dt>
        <dd>{figures?.quota ?? unknown}</dd>
        <dt>Quorate</dt>
        <dd>{version ?? unknown}</dd>
        <dt>etcd API</dt>
        <dd>{status?.version ?? unknown}</dd>
        <dt>{say("Term and index")}</dt>
        <dd>{figures?.position ?? unknown}</dd>
        <dt>{say("Id")}</dt>
        <dd>
          <code>{hexId(member.id)}</code>
        </dd>
        <dt>{say("Addresses")}</dt>
        <dd class="addresses">{[...member.clientUrls, ...member.peerUrls].join(" ")}</dd>
      </dl>
      {ask === undefined ? undefined : (
        <footer class="buttons">
          {member.isLearner ? (
            <button type="button" onClick={() => ask("promote")}>
              {say("Promote")}
            </button>
          ) : isLeader || !isAnswering || leader === undefined ? undefined : (
            <button type="button" onClick={() => ask("lead")}>
              {say("Make leader")}
            </button>
          )}
          {isAnswering ? (
            <button type="button" onClick={() => ask("defragment")}>
              {say("Defragment")}
            </button>
          ) : undefined}
          <button type="button" onClick={() => ask("remove")}>
            {say("Remove")}
          </button>
        </footer>
      )}
    </section>
  );
}

/** Why a member has not responded, as far as the page knows. */
function Silence({ origin }: { origin: string | undefined }) {
  const { blockedOrigins } = useApp().connection;
  if (origin === undefined) return <p class="problem">{say("The member has not advertised any client URLs.")}</p>;
  const url = origin || location.origin;
  return blockedOrigins.value.has(origin) ? (
    <p class="faint">
      {say("The page's security policy does not list {url}. If this address is new, reload the page.", { url })}{" "}
      <button type="button" class="link" onClick={() => location.reload()}>
        {say("Reload")}
      </button>
    </p>
  ) : (
    <p class="problem">
      {say("This browser cannot reach the member at {url}. It may be down, or reachable only from another network.", {
        url,
      })}
    </p>
  );
}

function connectedTo(current: string, origin: string | undefined): boolean {
  return origin === current;
}
