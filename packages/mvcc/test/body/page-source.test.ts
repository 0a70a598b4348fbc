import { closeSync, openSync, writeFileSync } from "node:fs";
import { DataGenerator } from "@quorate/tests-data";
import { afterEach, expect, it, onTestFinished } from "vitest";
import { extentBytes, PageSource } from "../../src/body/verify/page-source.js";
import { removeScratch, scratchDirectory } from "../support/open.js";

afterEach(removeScratch);

const pageBytes = 4096;
const pages = (20 * extentBytes) / pageBytes + 3;

/** Reads the pages, and checks their bytes. @returns the number of pages in each report of new bytes. */
function readAll(numbers: readonly number[]): number[] {
  const [path, content] = [`${scratchDirectory()}/db`, Buffer.from(new DataGenerator(1).bytes(pages * pageBytes))];
  writeFileSync(path, content);
  const descriptor = openSync(path, "r");
  onTestFinished(() => closeSync(descriptor));
  const reports: number[] = [];
  const source = new PageSource({ descriptor, sizeBytes: content.length }, pageBytes, (position, bytes) => {
    expect(content.subarray(position, position + bytes.length).equals(bytes)).toBe(true);
    reports.push(bytes.length / pageBytes);
  });
  for (const number of numbers)
    expect(source.read(number).equals(content.subarray((number - 1) * pageBytes, number * pageBytes))).toBe(true);
  expect(() => source.read(pages + 1)).toThrow("a page is missing");
  return reports;
}

it("reads pages that are wanted roughly in order together, and reports each once", () => {
  const backwardsInFours = Array.from({ length: pages }, (_, i) => Math.min((i ^ 3) + 1, pages));
  const reports = readAll([...backwardsInFours, ...backwardsInFours, pages - 2]);
  expect(reports.reduce((sum, count) => sum + count)).toBe(pages);
  expect(reports.length).toBeLessThan(35);
});

it("reads scattered pages singly", () => {
  const scattered = Array.from({ length: 50 }, (_, i) => ((i * 211) % pages) + 1);
  expect(readAll(scattered)).toEqual(scattered.map(() => 1));
});
