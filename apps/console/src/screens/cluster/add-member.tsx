import { fromText } from "@quorate/proto/internal/values";
import { useState } from "preact/hooks";
import { useApp } from "../../app.js";
import { commandWithNames } from "../../commands/command.js";
import { quoteWord } from "../../commands/quote.js";
import { translate } from "../../language/translate.js";
import type { WireMember } from "../../member/messages.js";
import { CopyButton } from "../../components/command-line.js";
import { ActionDialog, Dialog } from "../../components/dialog.js";
import { majorityOf, quorumOf } from "./quorum.js";

/** The response of MemberAdd: the new member, and the whole member list. */
type Added = Readonly<{ member: WireMember; members: readonly WireMember[] }>;

/** Adds a member, then shows the command that starts it. */
export function AddMember({ onClose }: { onClose: () => void }) {
  const { connection, health } = useApp();
  const [name, setName] = useState("");
  const [url, setUrl] = useState("");
  const [isLearner, setLearner] = useState(true);
  const [added, setAdded] = useState<Added>();
  const quorum = quorumOf(health.members.value);
  const voters = quorum.voters + 1;
  const isComplete = name.trim() !== "" && /^https?:\/\/[^/\s]+:\d+$/.test(url);
  // Runs on confirmation. `repeat: "once"` forbids a retry, and returning no message keeps the dialog open.
  const act = async (): Promise<undefined> => {
    const request = { peerURLs: [url], isLearner };
    setAdded(await connection.call<Added>("cluster/member/add", request, { repeat: "once" }));
    await health.refresh();
  };
  if (added !== undefined) return <StartCommand {...{ added, name, url, onClose }} />;
  const flags = isLearner ? ["--learner"] : [];
  const command = isComplete ? commandWithNames(["member", "add", `--peer-urls=${url}`, ...flags], name) : undefined;
  return (
    <ActionDialog
      title={translate("Add a member")}
      confirmLabel={translate("Add")}
      command={command}
      act={act}
      onClose={onClose}
    >
      <label class="field">
        {translate("Name")}
        <input required autocomplete="off" value={name} onInput={(event) => setName(event.currentTarget.value)} />
      </label>
      <label class="field">
        {translate("Peer URL")}
        <input
          required
          type="url"
          autocomplete="off"
          placeholder="http://10.0.0.4:2380"
          value={url}
          onInput={(event) => setUrl(event.currentTarget.value)}
        />
      </label>
      <label class="check">
        <input type="checkbox" checked={isLearner} onChange={(event) => setLearner(event.currentTarget.checked)} />
        {translate("Add as a learner")}
      </label>
      <p>
        {isLearner
          ? translate(
              "A learner replicates all data but does not vote, so a wrong address cannot cost the quorum. Promote it once it has caught up.",
            )
          : translate(
              "A voting member counts towards the quorum before it has any data: the quorum becomes {majority} of {voters} immediately. If its address is wrong, it has to be removed again.",
              { majority: majorityOf(voters), voters },
            )}
      </p>
      {quorum.hasWitness && !isLearner ? (
        <p class="problem">
          {translate("A cluster with a witness cannot have a third voter. Remove the witness first.")}
        </p>
      ) : undefined}
    </ActionDialog>
  );
}

function StartCommand({ added, name, url, onClose }: { added: Added; name: string; url: string; onClose: () => void }) {
  const others = added.members.filter(({ ID }) => ID !== added.member.ID);
  const cluster = [...others.map((one) => [one.name ?? "", one.peerURLs ?? []] as const), [name, [url]] as const]
    .flatMap(([member, urls]) => urls.map((one) => `${member}=${one}`))
    .join(",");
  const words = [
    "quorate",
    `--name=${name}`,
    `--initial-advertise-peer-urls=${url}`,
    `--listen-peer-urls=${url}`,
    "--initial-cluster-state=existing",
    `--initial-cluster=${cluster}`,
  ];
  const text = words.map((word) => quoteWord(fromText(word))).join(" \\\n  ");
  return (
    <Dialog title={translate("Now start {name}", { name })} onClose={onClose}>
      <p>
        {translate("The member was added. Run this on its host, with its own client URLs and an empty data directory:")}
      </p>
      <div class="command">
        <code>{text}</code>
        <CopyButton text={text} label={translate("Copy the command")} />
      </div>
      <div class="buttons">
        <button type="button" class="main" onClick={onClose}>
          {translate("Done")}
        </button>
      </div>
    </Dialog>
  );
}
