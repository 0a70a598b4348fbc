import { useState } from "preact/hooks";
import { useApp } from "../app.js";
import { say } from "../language/say.js";
import { useAttempt } from "./attempt.js";
import { Dialog } from "./dialog.js";
import { Problem } from "./problem.js";

/**
 * The login form. The screen behind it is hidden meanwhile, and returns with its edits if the same user logs in again.
 */
export function LoginDialog() {
  const { session } = useApp();
  const [name, setName] = useState(session.user.value ?? "");
  const [password, setPassword] = useState("");
  const { isBusy, error, attempt } = useAttempt();
  const submit = async (event: Event): Promise<void> => {
    event.preventDefault();
    await attempt(() => session.logIn(name, password));
  };
  return (
    <Dialog title={say("Log in")}>
      <form onSubmit={submit}>
        <p>
          {session.user.value === undefined
            ? say("Authentication is enabled. The console acts with your permissions.")
            : say(
                "Log in again to continue. A login ends when it expires or a member restarts, and a JWT also when users or roles change.",
              )}
        </p>
        <label class="field">
          {say("User")}
          <input
            required
            autocomplete="username"
            value={name}
            onInput={(event) => setName(event.currentTarget.value)}
          />
        </label>
        <label class="field">
          {say("Password")}
          <input
            type="password"
            autocomplete="current-password"
            value={password}
            onInput={(event) => setPassword(event.currentTarget.value)}
          />
        </label>
        <Problem error={error} />
        <div class="buttons">
          <button type="submit" class="main" disabled={isBusy}>
            {say("Log in")}
          </button>
        </div>
      </form>
    </Dialog>
  );
}
