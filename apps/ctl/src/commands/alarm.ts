import { rpcs } from "@quorate/client";
import { type AlarmMember, AlarmRequest_AlarmAction, AlarmResponse, AlarmType } from "@quorate/proto";
import { defineCommand } from "../cli/command.js";
import type { Forms } from "../output/forms.js";
import { badArguments, fieldsBelowHeader, messageForms } from "./message-forms.js";

const alarmList = defineCommand({
  name: "list",
  short: "Lists all alarms",
  async run(context) {
    const { timeoutMs } = context;
    if (context.args.length > 0) throw badArguments("alarm list command accepts no arguments");
    const session = await context.connect();
    const request = { action: AlarmRequest_AlarmAction.GET };
    return formsOf(await session.call(rpcs.alarmList, request, { timeoutMs }));
  },
});

const alarmDisarm = defineCommand({
  name: "disarm",
  short: "Disarms all alarms",
  async run(context) {
    const { timeoutMs } = context;
    if (context.args.length > 0) throw badArguments("alarm disarm command accepts no arguments");
    const session = await context.connect();
    // All requests share one timeout.
    const deadlineMs = context.io.clock.nowMs() + timeoutMs;
    const request = { action: AlarmRequest_AlarmAction.GET };
    const { alarms } = await session.call(rpcs.alarmList, request, { timeoutMs });
    const deactivated: AlarmMember[] = [];
    for (const { memberID, alarm } of alarms) {
      const remainingMs = deadlineMs - context.io.clock.nowMs();
      const deactivation = { action: AlarmRequest_AlarmAction.DEACTIVATE, memberID, alarm };
      // Deactivating an alarm is idempotent, so it is safe to retry.
      const response = await session.call(rpcs.alarm, deactivation, { timeoutMs: remainingMs, retryWrites: "always" });
      deactivated.push(...response.alarms);
    }
    return formsOf(AlarmResponse.create({ alarms: deactivated }));
  },
});

export const alarm = defineCommand({
  name: "alarm",
  short: "Alarm related commands",
  group: "Cluster maintenance commands",
  commands: [alarmDisarm, alarmList],
});

/** Returns a printer of the response for each --write-out format. */
function formsOf(response: AlarmResponse): Forms {
  return {
    simple(page) {
      for (const alarmMember of response.alarms) page.line(protobufText(alarmMember));
    },
    fields: fieldsBelowHeader(response.header, (page, { isHex }) => {
      for (const { memberID, alarm: kind } of response.alarms) {
        page
          .field("MemberID", isHex ? memberID.toString(16) : memberID)
          .field("AlarmType", alarmName(kind))
          .line();
      }
    }),
    ...messageForms(AlarmResponse, response),
  };
}

/** Protobuf's text form: defaults are left out. */
function protobufText({ memberID, alarm: kind }: AlarmMember): string {
  const parts = [];
  if (memberID !== 0n) parts.push(`memberID:${memberID}`);
  if (kind !== AlarmType.NONE) parts.push(`alarm:${alarmName(kind)}`);
  return parts.join("  ");
}

function alarmName(kind: number): string {
  return Object.entries(AlarmType).find(([, number]) => number === kind)?.[0] ?? String(kind);
}
