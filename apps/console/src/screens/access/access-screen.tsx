import { useState } from "preact/hooks";
import { useApp } from "../../app.js";
import { commandWithNames, plainCommand } from "../../commands/command.js";
import { translate } from "../../language/translate.js";
import { CommandLine } from "../../components/command-line.js";
import { ErrorAlert } from "../../components/error-alert.js";
import { Icon } from "../../components/icon.js";
import { usePolled } from "../../components/polled.js";
import { ScreenHeader } from "../../components/screen-header.js";
import { type AccessAction, AccessDialog } from "./access-dialogs.js";
import { PermissionChecker } from "./permission-checker.js";
import { PermissionText } from "./permission-text.js";
import { type Role, readAccess, type User } from "./read-access.js";

/** Lists and edits users, roles and permissions, and checks a user's access to a key. */
export function AccessScreen() {
  const { connection, session, health, isReadOnly } = useApp();
  const [pendingAction, setPendingAction] = useState<AccessAction>();
  const { value, error, refetch } = usePolled(() => readAccess(connection.call.bind(connection), session.user.value), {
    refetchOn: [session.rights.value, health.authRevision.value],
  });
  // `isComplete` is false if the user may see only their own account.
  const mayChange = !isReadOnly.value && session.rights.value.isRoot && value?.isComplete === true;
  return (
    <>
      <ScreenHeader title={translate("Access")}>
        {mayChange ? (
          <>
            <button type="button" onClick={() => setPendingAction({ kind: "add-user" })}>
              <Icon name="plus" size={16} /> {translate("User")}
            </button>
            <button type="button" onClick={() => setPendingAction({ kind: "add-role" })}>
              <Icon name="plus" size={16} /> {translate("Role")}
            </button>
          </>
        ) : undefined}
      </ScreenHeader>
      <ErrorAlert error={error} />
      {value === undefined ? undefined : (
        <>
          {value.isAuthEnabled ? undefined : (
            <p class="verdict careful">
              <strong>{translate("Authentication is disabled.")}</strong>{" "}
              {translate(
                "Any client that can reach a member has full access. Users and roles take effect once authentication is enabled, which requires a root user with the root role.",
              )}{" "}
              {mayChange && value.users.some(({ name, roles }) => name === "root" && roles.includes("root")) ? (
                <button type="button" onClick={() => setPendingAction({ kind: "enable" })}>
                  {translate("Enable authentication")}
                </button>
              ) : undefined}
            </p>
          )}
          <PermissionChecker users={value.users} roles={value.roles} />
          {value.isComplete ? undefined : (
            <p class="faint">{translate("You see your own user only. Users with the role root see all.")}</p>
          )}
          <div class="access">
            <section>
              <h2>{translate("Users")}</h2>
              {value.users.length === 0 ? <p class="faint">{translate("None yet.")}</p> : undefined}
              <ul>
                {value.users.map((user) => (
                  <UserItem key={user.name} user={user} onAction={mayChange ? setPendingAction : undefined} />
                ))}
              </ul>
            </section>
            <section>
              <h2>{translate("Roles")}</h2>
              {value.roles.length === 0 ? <p class="faint">{translate("None yet.")}</p> : undefined}
              <ul>
                {value.roles.map((role) => (
                  <RoleItem key={role.name} role={role} onAction={mayChange ? setPendingAction : undefined} />
                ))}
              </ul>
            </section>
          </div>
        </>
      )}
      <CommandLine
        command={
          value?.isComplete === false
            ? commandWithNames(["user", "get", "--detail"], session.user.value ?? "")
            : plainCommand("user", "list")
        }
      />
      {pendingAction === undefined ? undefined : (
        <AccessDialog
          action={pendingAction}
          roles={value?.roles ?? []}
          onClose={() => {
            setPendingAction(undefined);
            refetch();
          }}
        />
      )}
    </>
  );
}

type ActionHandler = ((action: AccessAction) => void) | undefined;

function UserItem({ user, onAction }: { user: User; onAction: ActionHandler }) {
  return (
    <li class="person">
      <header>
        <h3>{user.name}</h3>
        {onAction === undefined ? undefined : (
          <span class="buttons">
            <button type="button" onClick={() => onAction({ kind: "give-role", user })}>
              {translate("Grant a role")}
            </button>
            <button type="button" onClick={() => onAction({ kind: "password", user })}>
              {translate("New password")}
            </button>
            <button type="button" onClick={() => onAction({ kind: "delete-user", user })}>
              {translate("Delete")}
            </button>
          </span>
        )}
      </header>
      <p>
        {user.roles.length === 0 ? <span class="faint">{translate("no roles, so no permissions")}</span> : undefined}
        {user.roles.map((role) => (
          <span key={role} class="tag">
            {role}
            {onAction === undefined ? undefined : (
              <button
                type="button"
                class="quiet"
                aria-label={translate("Revoke the role {role} of {user}", { role, user: user.name })}
                onClick={() => onAction({ kind: "take-role", user, role })}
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

function RoleItem({ role, onAction }: { role: Role; onAction: ActionHandler }) {
  return (
    <li class="person">
      <header>
        <h3>{role.name}</h3>
        {onAction === undefined || role.name === "root" ? undefined : (
          <span class="buttons">
            <button type="button" onClick={() => onAction({ kind: "permit", role })}>
              {translate("Grant a permission")}
            </button>
            <button type="button" onClick={() => onAction({ kind: "delete-role", role })}>
              {translate("Delete")}
            </button>
          </span>
        )}
      </header>
      {role.name === "root" ? <p>{translate("All permissions, including cluster administration")}</p> : undefined}
      {(role.name === "root" ? [] : role.permissions).map((permission) => (
        <p key={`${permission.range.from}\0${permission.range.to}`} class="permission">
          <PermissionText permission={permission} />
          {onAction === undefined ? undefined : (
            <button
              type="button"
              class="quiet"
              aria-label={translate("Revoke this permission")}
              title={translate("Revoke this permission")}
              onClick={() => onAction({ kind: "forbid", role, permission })}
            >
              <Icon name="close" size={12} />
            </button>
          )}
        </p>
      ))}
    </li>
  );
}
