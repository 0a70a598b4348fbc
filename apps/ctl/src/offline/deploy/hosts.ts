import { isIP } from "node:net";
import { domainToASCII } from "node:url";
import { badArguments } from "../../commands/message-forms.js";

/** Returns a DNS name or an IP address in the form that a certificate needs. @throws CommandFailure */
export function parseHost(text: string): string {
  const bare = text.trim().replace(/^\[(.*)\]$/, "$1");
  if (isIP(bare) !== 0 && !bare.includes("%") && !/^(0\.0\.0\.0|[0:]+)$/.test(bare)) return bare;
  const name = /[/:?#%]/.test(bare) ? "" : domainToASCII(bare).replace(/\.$/, "");
  if (isIP(name) === 0 && /^(\*\.)?\w[\w-]{0,62}(\.\w[\w-]{0,62})*$/.test(name)) return name;
  throw badArguments(`${JSON.stringify(text)} is not the DNS name or IP address of a host, without a scheme or a port`);
}
