import { translate } from "../language/translate.js";

/** Whether the user has typed into a field of an open dialog, and has not removed that text again. */
function hasTypedText(): boolean {
  return [...document.querySelectorAll<HTMLInputElement>("dialog [data-typed]")].some(({ value }) => value !== "");
}

/** A dialog's handler of `input` events. */
export function recordTyping({ target }: Event): void {
  if (target instanceof HTMLElement && target.matches("textarea, input:not([type=checkbox])"))
    target.dataset.typed = "";
}

/** Asks the user if closing the open dialog would lose typed text. */
export function mayDiscardTypedText(): boolean {
  return !hasTypedText() || confirm(translate("Discard what you have typed?"));
}

/** The handler of `beforeunload`, which makes the browser ask the same. */
export function guardTypedText(event: Event): void {
  if (hasTypedText()) event.preventDefault();
}
