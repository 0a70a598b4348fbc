import type { ComponentChildren } from "preact";
import { useId, useLayoutEffect, useRef } from "preact/hooks";
import { useApp } from "../app.js";
import type { Command } from "../commands/command.js";
import { translate } from "../language/translate.js";
import { useAsyncAction } from "./use-async-action.js";
import { CommandLine } from "./command-line.js";
import { ErrorAlert } from "./error-alert.js";
import { mayDiscardTypedText, recordTyping } from "./typed-text.js";

type DialogProps = Readonly<{
  title: string;
  /** Omit it for a dialog that cannot be dismissed. */
  onClose?: () => void;
  children: ComponentChildren;
  isWide?: boolean;
}>;

/** A modal dialog. The browser traps the focus in it. Escape closes it, but asks first if typed text would be lost. */
export function Dialog({ title, onClose, children, isWide = false }: DialogProps) {
  const element = useRef<HTMLDialogElement>(null);
  const name = useId();
  // A dialog returns the focus to its opener only if it is closed before it leaves the page.
  useLayoutEffect(() => {
    const dialog = element.current;
    if (dialog?.open === false) dialog.showModal();
    return () => dialog?.close();
  }, []);
  const dismiss = (): void => {
    if (onClose !== undefined && mayDiscardTypedText()) onClose();
  };
  const cancel = (event: Event): void => {
    if (!event.cancelable) return;
    event.preventDefault();
    dismiss();
  };
  // Browsers close a dialog on a second Escape, even if the page prevents it.
  const closed = (): void => {
    if (element.current?.isConnected !== true) return;
    element.current.showModal();
    dismiss();
  };
  return (
    <dialog
      ref={element}
      aria-labelledby={name}
      class={isWide ? "wide" : ""}
      onCancel={cancel}
      onClose={closed}
      onInput={onClose && recordTyping}
    >
      <h2 id={name}>{title}</h2>
      {children}
    </dialog>
  );
}

type ActionProps = Readonly<{
  title: string;
  /** The label of the confirm button. */
  confirmLabel: string;
  isDangerous?: boolean;
  isWide?: boolean;
  /** The equivalent command. Undefined while the input is incomplete, which disables the confirm button. */
  command: Command | undefined;
  /** Performs the action. @returns the success message, or undefined to keep the dialog open. */
  act: () => Promise<string | undefined>;
  onClose: () => void;
  children?: ComponentChildren;
}>;

/** The confirmation dialog for a change to the cluster, with a description and the equivalent command. */
export function ActionDialog(props: ActionProps) {
  const { title, confirmLabel, isDangerous = false, isWide = false, command, act, onClose, children } = props;
  const app = useApp();
  const { isBusy, error, attempt } = useAsyncAction();
  const submit = async (event: Event): Promise<void> => {
    event.preventDefault();
    if (command === undefined) return;
    await attempt(async () => {
      const done = await act();
      if (done === undefined) return;
      app.notice.value = done;
      onClose();
    });
  };
  return (
    <Dialog title={title} onClose={onClose} isWide={isWide}>
      <form onSubmit={submit}>
        {children}
        {command === undefined ? undefined : <CommandLine command={command} />}
        <ErrorAlert error={error} />
        <div class="buttons">
          <button type="button" onClick={onClose}>
            {translate("Cancel")}
          </button>
          <button type="submit" class={isDangerous ? "danger" : "main"} disabled={command === undefined || isBusy}>
            {confirmLabel}
          </button>
        </div>
      </form>
    </Dialog>
  );
}
