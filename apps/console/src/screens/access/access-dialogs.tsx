import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { useApp } from "../../app.js";
import { toBase64 } from "../../bytes/byte-string.js";
import { nextKey, rangeOfPrefix } from "../../bytes/key-range.js";
import { typedBytes } from "../../bytes/visible-text.js";
import { type Command, namingCommand, permissionCommand, plainCommand } from "../../commands/command.js";
import { say } from "../../language/say.js";
import type { Permission } from "../../member/rights.js";
import { ActionDialog } from "../../parts/dialog.js";
import type { Role, User } from "./read-access.js";
import { PermissionText } from "./permission-text.js";

/** A change to users, roles or permissions. */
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
        <Simple
          title={say("Enable authentication?")}
          verb={say("Enable")}
          path="auth/enable"
          request={{}}
          command={plainCommand("auth", "enable")}
          onClose={onClose}
        >
          <p>
            {say(
              "Every client, including this console, will have to authenticate. Clients without credentials will stop working.",
            )}
          </p>
        </Simple>
      );
    case "add-user":
      return <Credentials onClose={onClose} />;
    case "password":
      return <Credentials user={action.user.name} onClose={onClose} />;
    case "delete-user": {
      const { name } = action.user;
      return (
        <Simple
          title={say("Delete the user {name}?", { name })}
          verb={say("Delete")}
          isDangerous
          path="auth/user/delete"
          request={{ name }}
          command={namingCommand(["user", "delete"], name)}
          onClose={onClose}
        />
      );
    }
    case "give-role":
      return <GiveRole user={action.user} roles={roles} onClose={onClose} />;
    case "take-role": {
      const { role, user } = action;
      return (
        <Simple
          title={say("Revoke the role {role} of {user}", { role, user: user.name })}
          verb={say("Revoke")}
          path="auth/user/revoke"
          request={{ name: user.name, role }}
          command={namingCommand(["user", "revoke-role"], user.name, role)}
          onClose={onClose}
        />
      );
    }
    case "add-role":
      return <AddRole onClose={onClose} />;
    case "delete-role": {
      const { name } = action.role;
      return (
        <Simple
          title={say("Delete the role {name}?", { name })}
          verb={say("Delete")}
          isDangerous
          path="auth/role/delete"
          request={{ role: name }}
          command={namingCommand(["role", "delete"], name)}
          onClose={onClose}
        />
      );
    }
    case "permit":
      return <Permit role={action.role} onClose={onClose} />;
    case "forbid": {
      const { role, permission } = action;
      const { from, to } = permission.range;
      const end = to === nextKey(from) ? {} : { range_end: toBase64(to) };
      return (
        <Simple
          title={say("Revoke a permission of the role {name}?", { name: role.name })}
          verb={say("Revoke")}
          path="auth/role/revoke"
          request={{ role: role.name, key: toBase64(from), ...end }}
          command={permissionCommand("revoke-permission", [role.name], permission.range)}
          onClose={onClose}
        >
          <p>
            <PermissionText permission={permission} />
          </p>
        </Simple>
      );
    }
  }
}

type SimpleProps = Readonly<{
  title: string;
  verb: string;
  isDangerous?: boolean;
  path: string;
  request: unknown;
  command: Command | undefined;
  onClose: () => void;
  children?: ComponentChildren;
}>;

/** A dialog that sends one request. */
function Simple({ path, request, ...dialog }: SimpleProps) {
  const { connection } = useApp();
  const act = async (): Promise<string> => {
    await connection.ask(path, request, { repeat: "once" });
    return say("Done.");
  };
  return <ActionDialog {...dialog} act={act} />;
}

function Credentials({ user, onClose }: { user?: string; onClose: () => void }) {
  const [name, setName] = useState(user ?? "");
  const [password, setPassword] = useState("");
  const isNew = user === undefined;
  const command = isNew ? namingCommand(["user", "add"], name) : namingCommand(["user", "passwd"], name);
  return (
    <Simple
      title={isNew ? say("New user") : say("New password for {user}", { user })}
      verb={say("Save")}
      path={isNew ? "auth/user/add" : "auth/user/changepw"}
      request={{ name, password }}
      command={name === "" || password === "" ? undefined : command}
      onClose={onClose}
    >
      {isNew ? (
        <label class="field">
          {say("Name")}
          <input
            required
            autocomplete="off"
            value={name}
            onInput={({ currentTarget }) => setName(currentTarget.value)}
          />
        </label>
      ) : undefined}
      <label class="field">
        {say("Password")}
        <input
          required
          type="password"
          autocomplete="new-password"
          value={password}
          onInput={({ currentTarget }) => setPassword(currentTarget.value)}
        />
      </label>
      <p class="faint">{say("The command asks for the password.")}</p>
    </Simple>
  );
}

function GiveRole({ user, roles, onClose }: { user: User; roles: readonly Role[]; onClose: () => void }) {
  // The choices stay as they were when the dialog was opened.
  const [missing] = useState(() => roles.map(({ name }) => name).filter((name) => !user.roles.includes(name)));
  const [role, setRole] = useState(missing[0] ?? "");
  return (
    <Simple
      title={say("Grant a role to {user}", { user: user.name })}
      verb={say("Grant")}
      path="auth/user/grant"
      request={{ user: user.name, role }}
      command={role === "" ? undefined : namingCommand(["user", "grant-role"], user.name, role)}
      onClose={onClose}
    >
      {missing.length === 0 ? (
        <p>{say("There is no other role. Add one first.")}</p>
      ) : (
        <label class="field">
          {say("Role")}
          <select value={role} onChange={({ currentTarget }) => setRole(currentTarget.value)}>
            {missing.map((name) => (
              <option key={name} value={name}>
                {name}
              </option>
            ))}
          </select>
        </label>
      )}
    </Simple>
  );
}

function AddRole({ onClose }: { onClose: () => void }) {
  const [name, setName] = useState("");
  return (
    <Simple
      title={say("New role")}
      verb={say("Save")}
      path="auth/role/add"
      request={{ name }}
      command={name === "" ? undefined : namingCommand(["role", "add"], name)}
      onClose={onClose}
    >
      <label class="field">
        {say("Name")}
        <input required autocomplete="off" value={name} onInput={({ currentTarget }) => setName(currentTarget.value)} />
      </label>
    </Simple>
  );
}

const kinds = { READ: "read", WRITE: "write", READWRITE: "readwrite" } as const;
type Kind = keyof typeof kinds;

function Permit({ role, onClose }: { role: Role; onClose: () => void }) {
  const [kind, setKind] = useState<Kind>("READ");
  const [isPrefix, setPrefix] = useState(true);
  const [text, setText] = useState("");
  const key = typedBytes(text);
  const range = isPrefix ? rangeOfPrefix(key) : { from: key, to: nextKey(key) };
  const isComplete = isPrefix || key !== "";
  const names = { READ: say("Read"), WRITE: say("Write"), READWRITE: say("Read and write") };
  const permission = {
    permType: kind,
    key: toBase64(range.from),
    ...(isPrefix ? { range_end: toBase64(range.to) } : {}),
  };
  return (
    <Simple
      title={say("Grant a permission to the role {name}", { name: role.name })}
      verb={say("Grant")}
      path="auth/role/grant"
      request={{ name: role.name, perm: permission }}
      command={isComplete ? permissionCommand("grant-permission", [role.name, kinds[kind]], range) : undefined}
      onClose={onClose}
    >
      <label class="field">
        {say("Action")}
        <select value={kind} onChange={({ currentTarget }) => setKind(currentTarget.value as Kind)}>
          {(Object.keys(kinds) as Kind[]).map((one) => (
            <option key={one} value={one}>
              {names[one]}
            </option>
          ))}
        </select>
      </label>
      <label class="field">
        {say("Key")}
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
        {say("and all keys with this prefix")}
      </label>
    </Simple>
  );
}
