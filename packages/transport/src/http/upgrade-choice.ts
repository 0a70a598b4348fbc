import type { IncomingMessage } from "node:http";
import { nodeHttp } from "./node-http.js";

/**
 * A class of requests for Node's server that are upgraded only when `mayUpgrade` agrees. Any other
 * offer, such as `Upgrade: h2c`, is ignored and the request is served as usual. Node has the option
 * `shouldUpgradeCallback` for this only from 22.21 and 24.9 on.
 */
export function requestsUpgradedIf(mayUpgrade: (request: IncomingMessage) => boolean): typeof IncomingMessage {
  return class extends nodeHttp().IncomingMessage {
    // Declared and not defined: Node's constructor assigns `upgrade` before fields would exist.
    declare isUpgradeOffered: boolean | undefined;
    declare isUpgradeAccepted: boolean | undefined;

    /** Node first reads this when all headers are there, and again later: the decision must not change. */
    get upgrade(): boolean {
      if (this.isUpgradeOffered !== true) return false;
      this.isUpgradeAccepted ??= this.method === "CONNECT" || mayUpgrade(this);
      return this.isUpgradeAccepted;
    }

    set upgrade(isOffered: boolean) {
      this.isUpgradeOffered = isOffered;
    }
  };
}
