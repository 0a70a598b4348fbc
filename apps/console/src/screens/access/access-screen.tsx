import { useState } from "preact/hooks";
import { useApp } from "../../app.js";
import { namingCommand, plainCommand } from "../../commands/command.js";
import { say } from "../../language/say.js";
import { CommandLine } from "../../parts/command-line.js";
import { Problem } from "../../parts/problem.js";
import { Icon } from "../../parts/icon.js";
import { usePolled } from "../../parts/polled.js";
import { ScreenHead } from "../../parts/screen-head.js";
import { type AccessAction, AccessDialog } from "./access-dialogs.js";
import { MayQuestion } from "./may-question.js";
import { PermissionText } from "./permission-text.js";
import { type Role, readAccess, type User } from "./read-access.js";

/** Lists and edits users, roles and permissions, and checks a user's access to a key. */
export function AccessScreen() {
  const { connection, session, health, isReadOnly } = useApp();
  const [asked, setAsked] = useState<AccessAction>();
  const { value, error, askAgain } = usePolled(() => readAccess(connection.ask.bind(connection), session.user.value), {
    againOn: [session.rights.value, health.authRevision.value],
  });
  const mayChange = !isReadOnly.value && session.rights.value.isRoot && value?.isWhole === true;
  return (
    <>
      <ScreenHead title={say("Access")}>
        {mayChange ? (
          <>
            <button type="button" onClick={() => setAsked({ kind: "add-user" })}>
              <Icon name="plus" size={16} /> {say("User")}
            </button>
            <button type="button" onClick={() => setAsked({ kind: "add-role" })}>
              <Icon name="plus" size={16} /> {say("Role")}
            </button>
          </>
        ) : undefined}
      </ScreenHead>
      <Problem error={error} />
      {value === undefined ? undefined : (
        <>
          {value.isOn ? undefined : (
            <p class="verdict careful">
              <strong>{say("Authentication is disabled.")}</strong>{" "}
              {say(
                "Any client that can reach a member has full access. Users and roles take effect once authentication is enabled, which requires a root user with the root role.",
              )}{" "}
              {mayChange && value.users.some(({ name, roles }) => name === "root" && roles.includes("root")) ? (
                <button type="button" onClick={() => setAsked({ kind: "enable" })}>
                  {say("Enable authentication")}
                </button>
              ) : undefined}
            </p>
          )}
          <MayQuestion users={value.users} roles={value.roles} />
          {value.isWhole ? undefined : (
            <p class="faint">{say("You see your own user only. Users with the role root see all.")}</p>
          )}
          <div class="access">
            <section>
              <h2>{say("Users")}</h2>
              {value.users.length === 0 ? <p class="faint">{say("None yet.")}</p> : undefined}
              <ul>
                {value.users.map((user) => (
                  <UserItem key={user.name} user={user} ask={mayChange ? setAsked : undefined} />
                ))}
              </ul>
            </section>
            <section>
              <h2>{say("Roles")}</h2>
              {value.roles.length === 0 ? <p class="faint">{say("None yet.")}</p> : undefined}
              <ul>
                {value.roles.map((role) => (
                  <RoleItem key={role.name} role={role} ask={mayChange ? setAsked : undefined} />
                ))}
              </ul>
            </section>
          </div>
        </>
      )}
      <CommandLine
        command={
          value?.isWhole === false
            ? namingCommand(["user", "get", "--detail"], session.user.value ?? "")
            : plainCommand("user", "list")
        }
      />
      {asked === undefined ? undefined : (
        <AccessDialog
          action={asked}
          roles={value?.roles ?? []}
          onClose={() => {
            setAsked(undefined);
            askAgain();
          }}
        />
      )}
    </>
  );
}

type AskFor = ((action: AccessAction) => void) | undefined;

function UserItem({ user, ask }: { user: User; ask: AskFor }) {
  return (
    <li class="person">
      <header>
        <h3>{user.name}</h3>
        {ask === undefined ? undefined : (
          <span class="buttons">
            <button type="button" onClick={() => ask({ kind: "give-role", user })}>
              {say("Grant a role")}
            </button>
            <button type="button" onClick={() => ask({ kind: "password", user })}>
              {say("New password")}
            </button>
            <button type="button" onClick={() => ask({ kind: "delete-user", user })}>
              {say("Delete")}
            </button>
          </span>
        )}
      </header>
      <p>
        {user.roles.length === 0 ? <span class="faint">{say("no roles, so no permissions")}</span> : undefined}
        {user.roles.map((role) => (
          <span key={role} class="tag">
            {role}
            {ask === undefined ? undefined : (
              <button
                type="button"
                class="quiet"
                aria-label={say("Revoke the role {role} of {user}", { role, user: user.name })}
                onClick={() => ask({ kind: "take-role", user, role })}
              >
                <Icon name="close" size={12} />
              </button>
            )}
          </span>
        ))}
      </p>
    </li>
  );
}

function RoleItem({ role, ask }: { role: Role; ask: AskFor }) {
  return (
    <li class="person">
      <header>
        <h3>{role.name}</h3>
        {ask === undefined || role.name === "root" ? undefined : (
          <span class="buttons">
            <button type="button" onClick={() => ask({ kind: "permit", role })}>
              {say("Grant a permission")}
            </button>
            <button type="button" onClick={() => ask({ kind: "delete-role", role })}>
              {say("Delete")}
            </button>
          </span>
        )}
      </header>
      {role.name === "root" ? <p>{say("All permissions, including cluster administration")}</p> : undefined}
      {(role.name === "root" ? [] : role.permissions).map((permission) => (
        <p key={`${permission.range.from}\0${permission.range.to}`} class="permission">
          <PermissionText permission={permission} />
          {ask === undefined ? undefined : (
            <button
              type="button"
              class="quiet"
              aria-label={say("Revoke this permission")}
              title={say("Revoke this permission")}
              onClick={() => ask({ kind: "forbid", role, permission })}
            >
              <Icon name="close" size={12} />
            </button>
          )}
        </p>
      ))}
    </li>
  );
}
