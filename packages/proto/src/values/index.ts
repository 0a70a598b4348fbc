// Decoders for the values that users store, shared by the web console and `quoratectl`. They also run in a browser.
export {
  type ByteString,
  byteHex,
  fromArray,
  fromBase64,
  fromHex,
  fromText,
  isAscii,
  noBytes,
  toArray,
  toBase64,
  toHex,
  toText,
} from "./byte-string.js";
export { compactJson, isJson, prettyPrintJson } from "./json-text.js";
export { readKubernetes } from "./kubernetes.js";
export { decompress, isCompressed } from "./kubernetes-compression.js";
export { allBytesOf, bytesOf, type Field, numberOf, readExactFields, readFields } from "./protobuf.js";
