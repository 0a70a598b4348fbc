import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { delimiter, join } from "node:path";
import { fileURLToPath } from "node:url";
import { type Browser, type BrowserContextOptions, chromium, type Page } from "playwright-core";

/** Where Chromium is, or undefined when there is none. */
export const chromiumPath: string | undefined = [
  process.env.CHROMIUM ?? "",
  ...(process.env.PATH ?? "").split(delimiter).map((directory) => join(directory, "chromium")),
].find((path) => path !== "" && existsSync(path));

/** A browser that talks to nobody but the pages that are opened in it. */
export async function openBrowser(): Promise<Browser> {
  const quiet = ["background-networking", "component-update", "sync", "quic", "default-apps"].map(
    (name) => `--disable-${name}`,
  );
  return chromium.launch({
    executablePath: chromiumPath ?? "chromium",
    args: ["--no-first-run", ...quiet],
    // Playwright turns off this cache, which users' browsers have.
    ignoreDefaultArgs: ["--disable-back-forward-cache"],
  });
}

/** A page, and what went wrong in it: errors, and requests to hosts that are not this machine. */
export type Visit = Readonly<{ page: Page; problems: string[] }>;

/** Far more than a page needs on a busy machine. `HANG_MS=10000` makes a failing test end sooner. */
const hangMs = Number(process.env.HANG_MS ?? 120_000);

/** Opens the console of a member. */
export async function visit(browser: Browser, url: string, options: BrowserContextOptions = {}): Promise<Visit> {
  const context = await browser.newContext({ locale: "en-GB", ...options });
  context.setDefaultTimeout(hangMs);
  const page = await context.newPage();
  const problems: string[] = [];
  page.on("pageerror", ({ message }) => problems.push(message));
  page.on("console", (message) => {
    // What a member refuses is an answer, though Chromium writes it down as an error.
    if (message.type() === "error" && !message.text().startsWith("Failed to load resource"))
      problems.push(message.text());
  });
  page.on("request", (request) => {
    if (!/^(https?:\/\/127\.0\.0\.1[:/]|data:)/.test(request.url())) problems.push(`asked ${request.url()}`);
  });
  await page.goto(`${url}/console/`);
  return { page, problems };
}

const pictures = fileURLToPath(new URL("../dist/", import.meta.url));

/** Keeps a picture for people to look at. */
export async function takePicture(page: Page, name: string): Promise<void> {
  mkdirSync(pictures, { recursive: true });
  await page.screenshot({ path: join(pictures, `${name}.png`) });
}

/** Keeps a text beside the pictures. */
export function keepText(name: string, text: string): void {
  mkdirSync(pictures, { recursive: true });
  writeFileSync(join(pictures, `${name}.txt`), text);
}

const axeSource = readFileSync(createRequire(import.meta.url).resolve("axe-core/axe.min.js"), "utf8");

type AxeResults = { violations: { id: string; help: string; nodes: { html: string; failureSummary?: string }[] }[] };

/** What keeps people with a screen reader, or without good eyes, from using the page. */
export async function findBarriers(page: Page): Promise<readonly string[]> {
  await page.evaluate(axeSource);
  const { violations } = await page.evaluate(() => {
    const { axe } = globalThis as unknown as { axe: { run(): Promise<AxeResults> } };
    return axe.run();
  });
  return violations.flatMap(({ id, nodes }) =>
    nodes.map(({ html, failureSummary }) => `${id}: ${html}\n${failureSummary}`),
  );
}
