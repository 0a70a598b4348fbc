import { useState } from "preact/hooks";
import { useApp } from "../app.js";
import { type Command, commandText } from "../commands/command.js";
import { translate, formatBytes } from "../language/translate.js";
import { Icon } from "./icon.js";

const copiedNoticeMs = 1500;

/** A longer command is not displayed, because it is slow to render. It can still be copied. */
const shownCharactersMax = 8000;

/** Shows the equivalent `quoratectl` command, with a copy button. */
export function CommandLine({ command }: { command: Command }) {
  // `commandSetting` holds the endpoint and the user that the command names.
  const text = commandText(command, useApp().commandSetting);
  if (text === undefined)
    return <p class="faint">{translate("There is no equivalent command, because a shell cannot pass a zero byte.")}</p>;
  return (
    <div class="command">
      {text.length > shownCharactersMax ? (
        <p class="faint">
          {translate("The command is too long to show ({size}).", { size: formatBytes(text.length) })}
        </p>
      ) : (
        <code>
          {text.split(/(\s+)/).map((part, at) =>
            // Lines break between words, not after the dashes of a flag.
            at % 2 === 1 ? part : <span key={`${at}${part}`}>{part}</span>,
          )}
        </code>
      )}
      <CopyButton text={text} label={translate("Copy the command")} />
    </div>
  );
}

/** Commands that are copied one by one, because each may ask for a password. */
export function CommandLines({ commands }: { commands: readonly Command[] }) {
  return (
    <div class="commands">
      {commands.map((command) => (
        <CommandLine key={`${command.words}${command.input}`} command={command} />
      ))}
    </div>
  );
}

export function CopyButton({ text, label }: { text: string; label: string }) {
  const [isCopied, setCopied] = useState(false);
  const copy = async (): Promise<void> => {
    await copyText(text);
    setCopied(true);
    setTimeout(() => setCopied(false), copiedNoticeMs);
  };
  return (
    <button type="button" class="quiet" onClick={copy} aria-label={label} title={label}>
      {isCopied ? <span role="status">{translate("Copied")}</span> : <Icon name="copy" size={16} />}
    </button>
  );
}

/** The Clipboard API exists only in secure contexts, so other pages fall back to `execCommand`. */
async function copyText(text: string): Promise<void> {
  if (navigator.clipboard !== undefined) return navigator.clipboard.writeText(text);
  const field = document.createElement("textarea");
  field.value = text;
  // An open modal dialog traps the focus, so the field must be inside it.
  (document.querySelector("dialog[open]") ?? document.body).append(field);
  field.select();
  document.execCommand("copy");
  field.remove();
}
