import { useState } from "preact/hooks";
import { useApp } from "../../app.js";
import { namingCommand } from "../../commands/command.js";
import { quoteWord } from "../../commands/quote.js";
import { fromText } from "../../bytes/byte-string.js";
import { say } from "../../language/say.js";
import type { WireMember } from "../../member/messages.js";
import { CopyButton } from "../../parts/command-line.js";
import { ActionDialog, Dialog } from "../../parts/dialog.js";
import { majorityOf, quorumOf } from "./quorum.js";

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
  const act = async (): Promise<undefined> => {
    const request = { peerURLs: [url], isLearner };
    setAdded(await connection.ask<Added>("cluster/member/add", request, { repeat: "once" }));
    await health.refresh();
  };
  if (added !== undefined) return <StartCommand {...{ added, name, url, onClose }} />;
  const flags = isLearner ? ["--learner"] : [];
  const command = isComplete ? namingCommand(["member", "add", `--peer-urls=${url}`, ...flags], name) : undefined;
  return (
    <ActionDialog title={say("Add a member")} verb={say("Add")} command={command} act={act} onClose={onClose}>
      <label class="field">
        {say("Name")}
        <input required value={name} onInput={(event) => setName(event.currentTarget.value)} />
      </label>
      <label class="field">
        {say("Peer URL")}
        <input
          required
          type="url"
          placeholder="http://10.0.0.4:2380"
          value={url}
          onInput={(event) => setUrl(event.currentTarget.value)}
        />
      </label>
      <label class="check">
        <input type="checkbox" checked={isLearner} onChange={(event) => setLearner(event.currentTarget.checked)} />
        {say("Add as a learner")}
      </label>
      <p>
        {isLearner
          ? say(
              "A learner replicates all data but does not vote, so a wrong address cannot cost the quorum. Promote it once it has caught up.",
            )
          : say(
              "A voting member counts towards the quorum before it has any data: the quorum becomes {majority} of {voters} immediately. If its address is wrong, it has to be removed again.",
              { majority: majorityOf(voters), voters },
            )}
      </p>
      {quorum.hasWitness && !isLearner ? (
        <p class="problem">{say("A cluster with a witness cannot have a third voter. Remove the witness first.")}</p>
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
    <Dialog title={say("Now start {name}", { name })} onClose={onClose}>
      <p>{say("The member was added. Run this on its host, with its own client URLs and an empty data directory:")}</p>
      <div class="command">
        <code>{text}</code>
        <CopyButton text={text} label={say("Copy the command")} />
      </div>
      <div class="buttons">
        <button type="button" class="main" onClick={onClose}>
          {say("Done")}
        </button>
      </div>
    </Dialog>
  );
}
