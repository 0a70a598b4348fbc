import { between, ClientError, prefix, type Watch, type WatchBatch } from "@quorate/client";
import { StatusCode } from "@quorate/client/internal";
import { quoteGoBytes } from "@quorate/common/internal";
import type { Event, WatchResponse } from "@quorate/proto";
import { CommandFailure } from "../command-failure.js";
import { errorText, toCommandFailure, isLoginFailure, statusText } from "../connection/go-error.js";
import type { Session } from "../connection/session.js";
import { ExitCode } from "../exit-codes.js";
import { argumentBytes } from "../cli/argument-bytes.js";
import type { CommandContext } from "../cli/command.js";
import { quoteText } from "../cli/go-values.js";
import { toWatchResponse, toCancelResponse, typeName, watchForms } from "./watch-forms.js";
import type { WatchValues, WatchArguments, watchFlags } from "./watch-arguments.js";

/** Starts a watch. It requires a leader, so the client fails over from a member that has none. */
export function openWatch(
  session: Session,
  watchArgs: WatchArguments,
  flags: WatchValues,
): Watch<Uint8Array, Uint8Array> {
  const key = argumentBytes(watchArgs.key);
  const end = watchArgs.rangeEnd === undefined ? undefined : argumentBytes(watchArgs.rangeEnd);
  const target = flags.prefix ? prefix(key) : end === undefined || end.length === 0 ? key : between(key, end);
  return session.client.bytes.watch(target, {
    startRevision: flags.rev === 0n ? undefined : flags.rev,
    previous: flags["prev-kv"],
    progress: flags["progress-notify"] || flags.interactive,
    hasLeader: true,
  });
}

/**
 * Prints the events of a watch. If a member cancels the watch, reports that on standard error and returns.
 * @param isProgressWanted whether a batch without events, which is a progress notification, is printed too.
 * @throws CommandFailure if the exec-command or the login fails.
 */
export async function followWatch(
  session: Session,
  opened: Watch<Uint8Array, Uint8Array>,
  watchArgs: WatchArguments,
  context: CommandContext<typeof watchFlags>,
  isProgressWanted: () => boolean,
): Promise<void> {
  try {
    for await (const batch of opened.batches()) {
      if (batch.events.length > 0 || isProgressWanted()) await show(batch, watchArgs, context);
    }
  } catch (error) {
    if (!(error instanceof ClientError)) throw error;
    if (error.code === "client/closed") return; // The program is exiting.
    if (isLoginFailure(error)) throw toCommandFailure(error);
    // An established watch fails over by itself, so this error means that no member was ever reached.
    if (error.status === StatusCode.Unavailable) throw session.explainNoResponse(error);
    context.warn(`watch was canceled (${reasonOf(error)})`);
    context.print(watchForms(toCancelResponse(error)));
  }
}

function reasonOf(error: ClientError): string {
  if (error.code === "etcd/compacted") return "etcdserver: mvcc: required revision has been compacted";
  return error.header === undefined ? errorText(error) : statusText(error);
}

async function show(
  batch: WatchBatch<Uint8Array, Uint8Array>,
  watchArgs: WatchArguments,
  context: CommandContext<typeof watchFlags>,
): Promise<void> {
  const response = toWatchResponse(batch);
  if (response.events.length === 0) context.printText((page) => page.line(`progress notify: ${batch.header.revision}`));
  context.print(watchForms(response));
  if (watchArgs.program.length === 0) return;
  for (const event of response.events) await runProgramForEvent(event, response, watchArgs, context);
}

async function runProgramForEvent(
  event: Event,
  response: WatchResponse,
  watchArgs: WatchArguments,
  context: CommandContext<typeof watchFlags>,
): Promise<void> {
  const env = {
    ETCD_WATCH_REVISION: `${response.header?.revision ?? 0n}`,
    ETCD_WATCH_EVENT_TYPE: quoteText(typeName(event)),
    ETCD_WATCH_KEY: quoteGoBytes(event.kv?.key ?? new Uint8Array()),
    ETCD_WATCH_VALUE: quoteGoBytes(event.kv?.value ?? new Uint8Array()),
  };
  // `end` tells how the program ended.
  const end = await context.io.runProgram(watchArgs.program, { env, stdin: "none" });
  if (end.kind === "exited" && end.code === 0) return;
  const reason =
    end.kind === "exited"
      ? `exit status ${end.code}`
      : end.kind === "signalled"
        ? `signal: ${end.signal}`
        : end.message;
  context.warn(`command [${watchArgs.program.map(quoteText).join(" ")}] error (${reason})`);
  throw new CommandFailure(ExitCode.Error, reason, { display: "silent" });
}
