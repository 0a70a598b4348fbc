import { useState } from "preact/hooks";
import { useApp } from "../app.js";
import { translate } from "../language/translate.js";
import { useAsyncAction } from "./use-async-action.js";
import { Dialog } from "./dialog.js";
import { ErrorAlert } from "./error-alert.js";

/**
 * The login form. The screen behind it is hidden meanwhile, and returns with its edits if the same user logs in again.
 */
export function LoginDialog() {
  const { session } = useApp();
  const [name, setName] = useState(session.user.value ?? "");
  const [password, setPassword] = useState("");
  const { isBusy, error, attempt } = useAsyncAction();
  const submit = async (event: Event): Promise<void> => {
    event.preventDefault();
    await attempt(() => session.logIn(name, password));
  };
  return (
    <Dialog title={translate("Log in")}>
      <form onSubmit={submit}>
        <p>
          {session.user.value === undefined
            ? translate("Authentication is enabled. The console acts with your permissions.")
            : translate(
                "Log in again to continue. A login ends when it expires or a member restarts, and a JWT also when users or roles change.",
              )}
        </p>
        <label class="field">
          {translate("User")}
          <input
            required
            autocomplete="username"
            value={name}
            onInput={(event) => setName(event.currentTarget.value)}
          />
        </label>
        <label class="field">
          {translate("Password")}
          <input
            type="password"
            autocomplete="current-password"
            value={password}
            onInput={(event) => setPassword(event.currentTarget.value)}
          />
        </label>
        <ErrorAlert error={error} />
        <div class="buttons">
          <button type="submit" class="main" disabled={isBusy}>
            {translate("Log in")}
          </button>
        </div>
      </form>
    </Dialog>
  );
}
