// Turns a guide into a shell script. Each command keeps its line number, so that bash's messages point into the guide.

export interface Guide {
  /** Calls `guide_block LINE` (see prelude.sh) before each `sh` block. */
  readonly script: string;
  readonly blocks: number;
  readonly skips: readonly { readonly line: number; readonly reason: string }[];
}

/** @throws if a block or comment is not closed, or a `not run` comment is not followed by an `sh` block. */
export function extract(markdown: string): Guide {
  const lines = markdown.split("\n");
  const script = lines.map(() => "");
  const skips: { line: number; reason: string }[] = [];
  let blocks = 0;
  let reason: string | undefined;

  for (let start = 0; start < lines.length; start++) {
    const line = lines[start] ?? "";
    const [, indent = "", fence, language] = /^( *)(?:(`{3,})(\S*))?/.exec(line) ?? [];
    if (reason !== undefined && line.trim() !== "" && language !== "sh") {
      throw new Error(`line ${start + 1}: "not run" must be followed by an sh block`);
    }
    const comment = /^ *<!--\s*(test|not run):/.exec(line);
    if (fence === undefined && comment === null) {
      if (/<!--\s*(test|not run):/.test(line)) throw new Error(`line ${start + 1}: the comment must begin its line`);
      continue;
    }
    const end = lines.findIndex((text, at) =>
      comment === null ? at > start && text.trim() === fence : at >= start && text.includes("-->"),
    );
    if (end < 0) throw new Error(`line ${start + 1}: the ${comment === null ? "block" : "comment"} is not closed`);
    const body = lines
      .slice(start, end + 1)
      .map((text) => (text.startsWith(indent) ? text.slice(indent.length) : text));

    if (comment !== null) {
      const text = body.join("\n").slice(comment[0].length - indent.length);
      const content = text.slice(0, text.indexOf("-->"));
      if (comment[1] === "not run") reason = content.trim().replace(/\s+/g, " ");
      else script.splice(start, body.length, ...content.replace(/^ +| +$/g, "").split("\n"));
    } else if (reason !== undefined) {
      skips.push({ line: start + 1, reason });
      reason = undefined;
    } else if (language === "sh") {
      script.splice(start, body.length - 1, `guide_block ${start + 1}`, ...body.slice(1, -1));
      blocks++;
    }
    start = end;
  }
  return { script: script.join("\n"), blocks, skips };
}
