import { rpcs } from "@quorate/client";
import { defineCommand } from "../../cli/command.js";
import { hexId } from "../../output/key-values.js";
import { fieldsBelowHeader } from "../message-forms.js";
import { leaseField, leaseForms, leaseQueryFailure } from "./lease-forms.js";

export const leaseList = defineCommand({
  name: "list",
  short: "List all active leases",
  async run(context) {
    const session = await context.connect();
    const response = await session.call(rpcs.leaseLeases, {}).catch((error: unknown) => {
      throw leaseQueryFailure(error);
    });
    const ids = response.leases.map((lease) => lease.ID);
    return {
      simple(page) {
        page.line(`found ${ids.length} leases`);
        for (const id of ids) page.line(hexId(id));
      },
      fields: fieldsBelowHeader(response.header, (page, options) => {
        for (const id of ids) page.field("ID", leaseField(id, options));
      }),
      ...leaseForms(response.header, { leases: ids.map((id) => ({ id })) }),
    };
  },
});
