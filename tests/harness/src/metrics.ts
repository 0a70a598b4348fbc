import { once } from "node:events";
import { get as httpGet } from "node:http";
import { get as httpsGet, type RequestOptions } from "node:https";
import { text } from "node:stream/consumers";

export const rejectionsMetric = "quorate_refused_requests_total";

/** The sum of a metric's series over all these members. It is 0 where they lack the metric, as etcd may. */
export async function metricTotal(urls: readonly string[], name: string, tls: RequestOptions = {}): Promise<number> {
  let total = 0;
  for (const url of urls) {
    const get = url.startsWith("https:") ? httpsGet : httpGet;
    const options = { ...tls, agent: false, signal: AbortSignal.timeout(60_000) };
    const [response] = await once(get(`${url}/metrics?quorate`, options), "response");
    const page = await text(response);
    if (response.statusCode !== 200) throw new Error(`${url}/metrics responded with ${response.statusCode}`);
    for (const [, value] of page.matchAll(new RegExp(`^${name}(?:\\{.*\\})? (\\S+)$`, "gm"))) total += Number(value);
  }
  return total;
}
