import { ClientError, createClient } from "@quorate/client";
import { readCredentialText, readRereadable } from "@quorate/common/internal";
import type { JoinSettings } from "../../config/join-settings.js";
import { reasonOf } from "../../failure/system-error.js";
import { clientEndpoint } from "./client-endpoint.js";
import { type JoinEndpoint, JoinRefused } from "./join-ports.js";

/**
 * Opens a client for one attempt, with the credentials that the files hold now.
 * @throws JoinRefused.
 */
export function connectEndpoint(url: string, { endpoints, tls, login }: JoinSettings, timeoutMs: number): JoinEndpoint {
  const credentials = login && { user: login.user, password: readPassword(login.passwordFile) };
  const isSecure = endpoints.some((endpoint) => endpoint.url === url && endpoint.isSecure);
  try {
    // A failed call is not repeated: the next attempt starts from the member list, at the next endpoint.
    const options = { endpoints: [url], credentials, timeoutMs, attemptsMax: 1, hasLeader: true };
    return clientEndpoint(createClient({ ...options, tls: isSecure ? tls : undefined }));
  } catch (error) {
    if (!(error instanceof ClientError)) throw error;
    throw new JoinRefused(error.message, "Correct --join, or --join-cacert, --join-cert and --join-key.");
  }
}

function readPassword(path: string): string {
  const saved = readCredentialText(readPasswordFile(path));
  if (saved.kind === "text") return saved.text;
  throw new JoinRefused(`read ${path}: ${saved.reason}`, "Save --join-password-file as UTF-8.");
}

function readPasswordFile(path: string): Uint8Array {
  try {
    return readRereadable(path);
  } catch (error) {
    throw new JoinRefused(
      `open ${path}: ${reasonOf(error)}`,
      "Make --join-password-file readable by the member's user.",
    );
  }
}
