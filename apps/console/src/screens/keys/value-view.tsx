import {
  type ByteString,
  decompress,
  fromText,
  isCompressed,
  prettyPrintJson,
  readKubernetes,
  toText,
} from "@quorate/proto/internal/values";
import { useEffect, useState } from "preact/hooks";
import { type ValueFormat, formatsOf, hexRows, jsonToYaml } from "../../bytes/value-formats.js";
import { translate, formatBytes, formatDateTime } from "../../language/translate.js";
import { EscapedBytes } from "../../components/escaped-bytes.js";

/** Values are truncated to this many bytes at first, because browsers are slow to render more. */
const shownMax = 50_000;

/** A value, or the object in it if Kubernetes has compressed it. */
export function ValueView({ value }: { value: ByteString }) {
  return isCompressed(value) ? <CompressedView key={value} value={value} /> : <FormattedValue value={value} />;
}

function CompressedView({ value }: { value: ByteString }) {
  const [plain, setPlain] = useState<ByteString>();
  useEffect(() => void decompress(value).then(setPlain), [value]);
  return (
    <>
      <p class="faint">
        {plain === undefined
          ? translate("Compressed by Kubernetes; shown as stored")
          : translate("Compressed by Kubernetes to {size}; shown decompressed", { size: formatBytes(value.length) })}
      </p>
      <FormattedValue value={plain ?? value} />
    </>
  );
}

/** Shows a value in its most informative format, with buttons for the others. */
function FormattedValue({ value }: { value: ByteString }) {
  const formats = formatsOf(value);
  // The format that the user has selected, and whether the user has asked to see the whole value.
  const [wanted, setWanted] = useState<ValueFormat>();
  const [isComplete, setComplete] = useState(false);
  const format = wanted !== undefined && formats.includes(wanted) ? wanted : (formats[0] ?? "text");
  const names: Readonly<Record<ValueFormat, string>> = {
    text: translate("Text"),
    json: "JSON",
    yaml: "YAML",
    kubernetes: "Kubernetes",
    hex: translate("Bytes"),
  };
  const isTruncated = format !== "kubernetes" && value.length > shownMax && !isComplete;
  // JSON and YAML are truncated after formatting, because truncated JSON cannot be parsed.
  const truncatesFirst = isTruncated && (format === "hex" || format === "text");
  const text =
    format === "kubernetes" ? value : textIn(format, truncatesFirst ? (value.slice(0, shownMax) as ByteString) : value);
  return (
    <>
      <div class="forms">
        {formats.map((one) => (
          <button key={one} type="button" aria-pressed={one === format} onClick={() => setWanted(one)}>
            {names[one]}
          </button>
        ))}
        <span class="faint">{formatBytes(value.length)}</span>
      </div>
      {format === "kubernetes" ? (
        <KubernetesView value={value} />
      ) : (
        // biome-ignore lint/a11y/noNoninteractiveTabindex: it scrolls, and the keyboard has to reach that
        <pre class={`value ${format}`} tabIndex={0}>
          <EscapedBytes bytes={(isTruncated ? text.slice(0, shownMax) : text) as ByteString} layout="block" />
        </pre>
      )}
      {isTruncated ? (
        <button type="button" onClick={() => setComplete(true)}>
          {translate("Show all {size}", { size: formatBytes(value.length) })}
        </button>
      ) : undefined}
    </>
  );
}

function textIn(format: Exclude<ValueFormat, "kubernetes">, value: ByteString): ByteString {
  const text = toText(value) ?? "";
  if (format === "json") return fromText(prettyPrintJson(text));
  if (format === "yaml") return fromText(jsonToYaml(text));
  return format === "hex" ? fromText(hexRows(value)) : value;
}

function KubernetesView({ value }: { value: ByteString }) {
  const object = readKubernetes(value);
  if (object === undefined) return undefined;
  const { createdSeconds } = object;
  const rows: readonly (readonly [string, ByteString])[] = [
    [translate("Type"), `${object.apiVersion} ${object.kind}` as ByteString],
    [translate("Name"), object.name],
    [translate("Namespace"), object.namespace],
    ["UID", object.uid],
    [translate("Created"), fromText(createdSeconds === undefined ? "" : formatDateTime(createdSeconds * 1000))],
    [translate("Size"), fromText(formatBytes(object.size))],
  ];
  const lists = [
    [translate("Labels"), object.labels],
    [translate("Annotations"), object.annotations],
  ] as const;
  return (
    <dl class="kubernetes">
      {rows.map(([name, text]) =>
        text === "" ? undefined : (
          <div key={name}>
            <dt>{name}</dt>
            <dd>
              <EscapedBytes bytes={text} />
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
                  <EscapedBytes bytes={label} /> = <EscapedBytes bytes={content} />
                </div>
              ))}
            </dd>
          </div>
        ),
      )}
    </dl>
  );
}
