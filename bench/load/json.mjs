// Puts through the JSON gateway, as a program without gRPC sends them: connections that stay open, one request at a time on each.
import net from "node:net";
import { keyOf } from "./requests.mjs";

const headEnd = Buffer.from("\r\n\r\n");

function requestOf(number, value) {
  const body = `{"key":"${keyOf(number).toString("base64")}","value":"${value}"}`;
  const head = `POST /v3/kv/put HTTP/1.1\r\nHost: 127.0.0.1\r\nUser-Agent: bench\r\nContent-Type: application/json\r\nContent-Length: ${body.length}`;
  return `${head}\r\n\r\n${body}`;
}

/** Length of the answer at the front, head and body, or undefined while it is not whole. */
function respondToLength(bytes) {
  const end = bytes.indexOf(headEnd);
  if (end < 0) return undefined;
  const length = /content-length: ([0-9]+)/i.exec(bytes.toString("latin1", 0, end))?.[1];
  if (length === undefined) throw new Error("an answer without a length");
  const whole = end + headEnd.length + Number(length);
  return whole <= bytes.length ? whole : undefined;
}

/** Sends `n` puts of values of `value` bytes to keys of `keys`, over `connections`. @returns how many were refused. */
export async function runJsonPuts({ port, n, connections, keys, value }) {
  const text = Buffer.alloc(value, "x").toString("base64");
  let sent = 0;
  let errors = 0;
  const one = () =>
    new Promise((resolve, reject) => {
      const socket = net.connect(port, "127.0.0.1");
      let bytes = Buffer.alloc(0);
      const next = () => {
        if (sent < n) socket.write(requestOf(sent++ % keys, text));
        else socket.end(resolve);
      };
      socket.setNoDelay(true);
      socket.on("connect", next);
      socket.on("error", reject);
      socket.on("data", (chunk) => {
        bytes = bytes.length === 0 ? chunk : Buffer.concat([bytes, chunk]);
        const length = respondToLength(bytes);
        if (length === undefined) return;
        if (!bytes.toString("latin1", 0, 12).endsWith(" 200")) errors++;
        bytes = bytes.subarray(length);
        next();
      });
    });
  await Promise.all(Array.from({ length: connections }, one));
  return { errors };
}
