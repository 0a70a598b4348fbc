// What a user does on the page, in a few words.
import type { Locator, Page } from "playwright-core";
import { base64, passwordOf } from "./cluster.js";

export const see = (page: Page | Locator, text: string | RegExp): Promise<void> =>
  page.getByText(text).filter({ visible: true }).first().waitFor();

export const press = (page: Page | Locator, name: string | RegExp): Promise<void> =>
  page.getByRole("button", { name, exact: true }).click();

/** Opens a screen by its address, as a link does. Values are keys, or parts of keys. */
export async function open(page: Page, screen: string, values: Record<string, string | Buffer> = {}): Promise<void> {
  const query = new URLSearchParams(Object.entries(values).map(([name, bytes]) => [name, base64(bytes)]));
  await page.evaluate(
    (hash) =>
      new Promise((resolve) => {
        location.hash = hash;
        requestAnimationFrame(() => setTimeout(resolve));
      }),
    `#/${screen}?${query}`,
  );
}

export async function logIn(page: Page, user: string): Promise<void> {
  const dialog = page.getByRole("dialog", { name: "Log in" });
  await dialog.getByLabel("User").fill(user);
  await dialog.getByLabel("Password").fill(passwordOf(user));
  await press(dialog, "Log in");
  await dialog.waitFor({ state: "detached" });
}

export async function find(page: Page, mode: "prefix" | "part", text: string): Promise<void> {
  await page.getByLabel("Search mode").selectOption(mode);
  await page.getByLabel("Text in the key").fill(text);
  await page.getByLabel("Text in the key").press("Enter");
}

/** Opens the dialog for a new key, and fills it in. */
export async function fillNewKey(page: Page, key: string, value: string): Promise<Locator> {
  await press(page, "New key");
  const dialog = page.getByRole("dialog");
  await dialog.getByLabel("Key", { exact: true }).fill(key);
  await dialog.getByLabel("Value").fill(value);
  return dialog;
}

/** The texts in the cells of each row of Storage. */
export function storageRows(page: Page): Promise<string[][]> {
  return page
    .locator(".shares li")
    .evaluateAll((rows) =>
      rows.map((row) => [...row.querySelectorAll(".name, .number")].map((cell) => cell.textContent ?? "")),
    );
}
