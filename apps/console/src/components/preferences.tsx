import { signal } from "@preact/signals";
import { useEffect } from "preact/hooks";
import { useApp } from "../app.js";
import { language, translate, setLanguage } from "../language/translate.js";

const themes = ["light dark", "light", "dark"] as const;
const themeStorage = "quorate-theme";
const theme = signal(localStorage.getItem(themeStorage) ?? themes[0]);

/** Shows the current user, and the theme and language selectors. */
export function Preferences() {
  const { session, isReadOnly } = useApp();
  useEffect(() => {
    document.documentElement.dataset.theme = theme.value;
    localStorage.setItem(themeStorage, theme.value);
  }, [theme.value]);
  const names = { "light dark": translate("System default"), light: translate("Light"), dark: translate("Dark") };
  const user = session.user.value;
  return (
    <div class="preferences">
      {isReadOnly.value ? <p class="tag">{translate("Read-only")}</p> : undefined}
      {user === undefined ? undefined : (
        <p class="user">
          <span>{user}</span>
          <button type="button" class="link" onClick={() => session.logOut()}>
            {translate("Log out")}
          </button>
        </p>
      )}
      <label>
        <span class="hidden">{translate("Theme")}</span>
        <select
          value={theme.value}
          onChange={({ currentTarget }) => {
            theme.value = currentTarget.value;
          }}
        >
          {themes.map((one) => (
            <option key={one} value={one}>
              {names[one]}
            </option>
          ))}
        </select>
      </label>
      <label>
        <span class="hidden">{translate("Language")}</span>
        <select
          value={language.value}
          onChange={({ currentTarget }) => setLanguage(currentTarget.value === "zh" ? "zh" : "en")}
        >
          <option value="en" lang="en">
            English
          </option>
          <option value="zh" lang="zh-CN">
            中文
          </option>
        </select>
      </label>
    </div>
  );
}
