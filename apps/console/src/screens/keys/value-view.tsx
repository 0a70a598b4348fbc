import { useEffect, useState } from "preact/hooks";
import { type ByteString, fromText, toText } from "../../bytes/byte-string.js";
import { readKubernetes } from "../../bytes/kubernetes.js";
import { decompress, isCompressed } from "../../bytes/kubernetes-compression.js";
import { type Form, formsOf, hexRows, jsonToYaml, layOutJson } from "../../bytes/value-forms.js";
import { say, sayBytes, sayTime } from "../../language/say.js";
import { ShownBytes } from "../../parts/shown-bytes.js";

/** Values are truncated to this many bytes at first, because browsers are slow to render more. */
const shownMax = 50_000;

/** A value, or the object in it if Kubernetes has compressed it. */
export function ValueView({ value }: { value: ByteString }) {
  return isCompressed(value) ? <CompressedView key={value} value={value} /> : <FormsView value={value} />;
}

function CompressedView({ value }: { value: ByteString }) {
  const [plain, setPlain] = useState<ByteString>();
  useEffect(() => void decompress(value).then(setPlain), [value]);
  return (
    <>
      <p class="faint">
        {plain === undefined
          ? say("Compressed by Kubernetes; shown as stored")
          : say("Compressed by Kubernetes to {size}; shown decompressed", { size: sayBytes(value.length) })}
      </p>
      <FormsView value={plain ?? value} />
    </>
  );
}

/** Shows a value in its most informative format, with buttons for the others. */
function FormsView({ value }: { value: ByteString }) {
  const forms = formsOf(value);
  const [wanted, setWanted] = useState<Form>();
  const [isWhole, setWhole] = useState(false);
  const form = wanted !== undefined && forms.includes(wanted) ? wanted : (forms[0] ?? "text");
  const names: Readonly<Record<Form, string>> = {
    text: say("Text"),
    json: "JSON",
    yaml: "YAML",
    kubernetes: "Kubernetes",
    hex: say("Bytes"),
  };
  const isCut = form !== "kubernetes" && value.length > shownMax && !isWhole;
  // JSON and YAML are truncated after formatting, because truncated JSON cannot be parsed.
  const isCutFirst = isCut && (form === "hex" || form === "text");
  const text =
    form === "kubernetes" ? value : textIn(form, isCutFirst ? (value.slice(0, shownMax) as ByteString) : value);
  return (
    <>
      <div class="forms">
        {forms.map((one) => (
          <button key={one} type="button" aria-pressed={one === form} onClick={() => setWanted(one)}>
            {names[one]}
          </button>
        ))}
        <span class="faint">{sayBytes(value.length)}</span>
      </div>
      {form === "kubernetes" ? (
        <KubernetesView value={value} />
      ) : (
        // biome-ignore lint/a11y/noNoninteractiveTabindex: it scrolls, and the keyboard has to reach that
        <pre class={`value ${form}`} tabIndex={0}>
          <ShownBytes bytes={(isCut ? text.slice(0, shownMax) : text) as ByteString} layout="block" />
        </pre>
      )}
      {isCut ? (
        <button type="button" onClick={() => setWhole(true)}>
          {say("Show all {size}", { size: sayBytes(value.length) })}
        </button>
      ) : undefined}
    </>
  );
}

function textIn(form: Exclude<Form, "kubernetes">, value: ByteString): ByteString {
  const text = toText(value) ?? "";
  if (form === "json") return fromText(layOutJson(text));
  if (form === "yaml") return fromText(jsonToYaml(text));
  return form === "hex" ? fromText(hexRows(value)) : value;
}

function KubernetesView({ value }: { value: ByteString }) {
  const object = readKubernetes(value);
  if (object === undefined) return undefined;
  const { createdSeconds } = object;
  const rows: readonly (readonly [string, ByteString])[] = [
    [say("Type"), `${object.apiVersion} ${object.kind}` as ByteString],
    [say("Name"), object.name],
    [say("Namespace"), object.namespace],
    ["UID", object.uid],
    [say("Created"), fromText(createdSeconds === undefined ? "" : sayTime(createdSeconds * 1000))],
    [say("Size"), fromText(sayBytes(object.size))],
  ];
  const lists = [
    [say("Labels"), object.labels],
    [say("Annotations"), object.annotations],
  ] as const;
  return (
    <dl class="kubernetes">
      {rows.map(([name, text]) =>
        text === "" ? undefined : (
          <div key={name}>
            <dt>{name}</dt>
            <dd>
              <ShownBytes bytes={text} />
            </dd>
          </div>
        ),
      )}
      {lists.map(([name, pairs]) =>
        pairs.length === 0 ? undefined : (
          <div key={name}>
            <dt>{name}</dt>
            <dd>
              {pairs.map(([label, content]) => (
                <div key={label}>
                  <ShownBytes bytes={label} /> = <ShownBytes bytes={content} />
                </div>
              ))}
            </dd>
          </div>
        ),
      )}
    </dl>
  );
}
