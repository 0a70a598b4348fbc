import { toBase64 } from "@quorate/proto/internal/values";
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { useApp } from "../../app.js";
import { nextKey, rangeOfPrefix } from "../../bytes/key-range.js";
import { parseTypedBytes } from "../../bytes/visible-text.js";
import { type Command, commandWithNames, permissionCommand, plainCommand } from "../../commands/command.js";
import { translate } from "../../language/translate.js";
import type { Permission } from "../../member/permissions.js";
import { ActionDialog } from "../../components/dialog.js";
import type { Role, User } from "./read-access.js";
import { PermissionText } from "./permission-text.js";

/** A change to users, roles or permissions. "permit" grants a permission, and "forbid" revokes one. */
export type AccessAction =
  | Readonly<{ kind: "enable" }>
  | Readonly<{ kind: "add-user" }>
  | Readonly<{ kind: "password"; user: User }>
  | Readonly<{ kind: "delete-user"; user: User }>
  | Readonly<{ kind: "give-role"; user: User }>
  | Readonly<{ kind: "take-role"; user: User; role: string }>
  | Readonly<{ kind: "add-role" }>
  | Readonly<{ kind: "delete-role"; role: Role }>
  | Readonly<{ kind: "permit"; role: Role }>
  | Readonly<{ kind: "forbid"; role: Role; permission: Permission }>;

type AccessDialogProps = Readonly<{ action: AccessAction; roles: readonly Role[]; onClose: () => void }>;

/** The dialog for an action. */
export function AccessDialog({ action, roles, onClose }: AccessDialogProps) {
  switch (action.kind) {
    case "enable":
      return (
        <RequestDialog
          title={translate("Enable authentication?")}
          confirmLabel={translate("Enable")}
          path="auth/enable"
          request={{}}
          command={plainCommand("auth", "enable")}
          onClose={onClose}
        >
          <p>
            {translate(
              "Every client, including this console, will have to authenticate. Clients without credentials will stop working.",
            )}
          </p>
        </RequestDialog>
      );
    case "add-user":
      return <CredentialsDialog onClose={onClose} />;
    case "password":
      return <CredentialsDialog user={action.user.name} onClose={onClose} />;
    case "delete-user": {
      const { name } = action.user;
      return (
        <RequestDialog
          title={translate("Delete the user {name}?", { name })}
          confirmLabel={translate("Delete")}
          isDangerous
          path="auth/user/delete"
          request={{ name }}
          command={commandWithNames(["user", "delete"], name)}
          onClose={onClose}
        />
      );
    }
    case "give-role":
      return <GrantRoleDialog user={action.user} roles={roles} onClose={onClose} />;
    case "take-role": {
      const { role, user } = action;
      return (
        <RequestDialog
          title={translate("Revoke the role {role} of {user}", { role, user: user.name })}
          confirmLabel={translate("Revoke")}
          path="auth/user/revoke"
          request={{ name: user.name, role }}
          command={commandWithNames(["user", "revoke-role"], user.name, role)}
          onClose={onClose}
        />
      );
    }
    case "add-role":
      return <AddRole onClose={onClose} />;
    case "delete-role": {
      const { name } = action.role;
      return (
        <RequestDialog
          title={translate("Delete the role {name}?", { name })}
          confirmLabel={translate("Delete")}
          isDangerous
          path="auth/role/delete"
          request={{ role: name }}
          command={commandWithNames(["role", "delete"], name)}
          onClose={onClose}
        />
      );
    }
    case "permit":
      return <GrantPermissionDialog role={action.role} onClose={onClose} />;
    case "forbid": {
      const { role, permission } = action;
      const { from, to } = permission.range;
      const end = to === nextKey(from) ? {} : { range_end: toBase64(to) };
      return (
        <RequestDialog
          title={translate("Revoke a permission of the role {name}?", { name: role.name })}
          confirmLabel={translate("Revoke")}
          path="auth/role/revoke"
          request={{ role: role.name, key: toBase64(from), ...end }}
          command={permissionCommand("revoke-permission", [role.name], permission.range)}
          onClose={onClose}
        >
          <p>
            <PermissionText permission={permission} />
          </p>
        </RequestDialog>
      );
    }
  }
}

type RequestDialogProps = Readonly<{
  title: string;
  confirmLabel: string;
  isDangerous?: boolean;
  path: string;
  request: unknown;
  command: Command | undefined;
  onClose: () => void;
  children?: ComponentChildren;
}>;

/** A dialog that sends one request. */
function RequestDialog({ path, request, ...dialog }: RequestDialogProps) {
  const { connection } = useApp();
  // `repeat: "once"` forbids a retry if the outcome is unknown. The result is the confirmation for the user.
  const act = async (): Promise<string> => {
    await connection.call(path, request, { repeat: "once" });
    return translate("Done.");
  };
  return <ActionDialog {...dialog} act={act} />;
}

function CredentialsDialog({ user, onClose }: { user?: string; onClose: () => void }) {
  const [name, setName] = useState(user ?? "");
  const [password, setPassword] = useState("");
  const isNew = user === undefined;
  const command = isNew ? commandWithNames(["user", "add"], name) : commandWithNames(["user", "passwd"], name);
  return (
    <RequestDialog
      title={isNew ? translate("New user") : translate("New password for {user}", { user })}
      confirmLabel={translate("Save")}
      path={isNew ? "auth/user/add" : "auth/user/changepw"}
      request={{ name, password }}
      command={name === "" || password === "" ? undefined : command}
      onClose={onClose}
    >
      {isNew ? (
        <label class="field">
          {translate("Name")}
          <input
            required
            autocomplete="off"
            value={name}
            onInput={({ currentTarget }) => setName(currentTarget.value)}
          />
        </label>
      ) : undefined}
      <label class="field">
        {translate("Password")}
        <input
          required
          type="password"
          autocomplete="new-password"
          value={password}
          onInput={({ currentTarget }) => setPassword(currentTarget.value)}
        />
      </label>
      <p class="faint">{translate("The command asks for the password.")}</p>
    </RequestDialog>
  );
}

function GrantRoleDialog({ user, roles, onClose }: { user: User; roles: readonly Role[]; onClose: () => void }) {
  // The choices stay as they were when the dialog was opened.
  const [missing] = useState(() => roles.map(({ name }) => name).filter((name) => !user.roles.includes(name)));
  const [role, setRole] = useState(missing[0] ?? "");
  return (
    <RequestDialog
      title={translate("Grant a role to {user}", { user: user.name })}
      confirmLabel={translate("Grant")}
      path="auth/user/grant"
      request={{ user: user.name, role }}
      command={role === "" ? undefined : commandWithNames(["user", "grant-role"], user.name, role)}
      onClose={onClose}
    >
      {missing.length === 0 ? (
        <p>{translate("There is no other role. Add one first.")}</p>
      ) : (
        <label class="field">
          {translate("Role")}
          <select value={role} onChange={({ currentTarget }) => setRole(currentTarget.value)}>
            {missing.map((name) => (
              <option key={name} value={name}>
                {name}
              </option>
            ))}
          </select>
        </label>
      )}
    </RequestDialog>
  );
}

function AddRole({ onClose }: { onClose: () => void }) {
  const [name, setName] = useState("");
  return (
    <RequestDialog
      title={translate("New role")}
      confirmLabel={translate("Save")}
      path="auth/role/add"
      request={{ name }}
      command={name === "" ? undefined : commandWithNames(["role", "add"], name)}
      onClose={onClose}
    >
      <label class="field">
        {translate("Name")}
        <input required autocomplete="off" value={name} onInput={({ currentTarget }) => setName(currentTarget.value)} />
      </label>
    </RequestDialog>
  );
}

const kinds = { READ: "read", WRITE: "write", READWRITE: "readwrite" } as const;
type Kind = keyof typeof kinds;

function GrantPermissionDialog({ role, onClose }: { role: Role; onClose: () => void }) {
  const [kind, setKind] = useState<Kind>("READ");
  const [isPrefix, setPrefix] = useState(true);
  const [text, setText] = useState("");
  const key = parseTypedBytes(text);
  const range = isPrefix ? rangeOfPrefix(key) : { from: key, to: nextKey(key) };
  const isComplete = isPrefix || key !== "";
  const names = { READ: translate("Read"), WRITE: translate("Write"), READWRITE: translate("Read and write") };
  const permission = {
    permType: kind,
    key: toBase64(range.from),
    ...(isPrefix ? { range_end: toBase64(range.to) } : {}),
  };
  return (
    <RequestDialog
      title={translate("Grant a permission to the role {name}", { name: role.name })}
      confirmLabel={translate("Grant")}
      path="auth/role/grant"
      request={{ name: role.name, perm: permission }}
      command={isComplete ? permissionCommand("grant-permission", [role.name, kinds[kind]], range) : undefined}
      onClose={onClose}
    >
      <label class="field">
        {translate("Action")}
        <select value={kind} onChange={({ currentTarget }) => setKind(currentTarget.value as Kind)}>
          {(Object.keys(kinds) as Kind[]).map((one) => (
            <option key={one} value={one}>
              {names[one]}
            </option>
          ))}
        </select>
      </label>
      <label class="field">
        {translate("Key")}
        <input
          class="mono"
          spellcheck={false}
          autocomplete="off"
          value={text}
          onInput={({ currentTarget }) => setText(currentTarget.value)}
        />
      </label>
      <label class="check">
        <input type="checkbox" checked={isPrefix} onChange={({ currentTarget }) => setPrefix(currentTarget.checked)} />
        {translate("and all keys with this prefix")}
      </label>
    </RequestDialog>
  );
}
