import { useState } from "preact/hooks";
import { useApp } from "../app.js";
import { say } from "../language/say.js";
import { useAttempt } from "./attempt.js";
import { Dialog } from "./dialog.js";
import { Problem } from "./problem.js";

/** Asks who one is. What lies below it stays as it is, edits included. */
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
        <p>{say("Authentication is enabled. The console acts with your permissions.")}</p>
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
