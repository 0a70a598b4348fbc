import { translate } from "../language/translate.js";
import { ScreenHeader } from "./screen-header.js";

/** Shown instead of any screen while the members reject the browser's client certificate. */
export function CertificateHelp() {
  return (
    <>
      <ScreenHeader title={translate("The console needs another client certificate")} />
      <p class="verdict bad" role="alert">
        {translate(
          "Your browser presents a client certificate with a common name (CN). While authentication is enabled, members refuse such certificates from web pages.",
        )}
      </p>
      <ol class="steps">
        <li>
          {translate(
            "Issue a client certificate without a common name from the same CA, for example with the subject /O=console.",
          )}
        </li>
        <li>{translate("Import it into the browser, restart the browser, and select it when the browser asks.")}</li>
        <li>{translate("Log in with a user name and a password.")}</li>
      </ol>
    </>
  );
}
