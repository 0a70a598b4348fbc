import { CommandFailure } from "../command-failure.js";
import { ExitCode } from "../exit-codes.js";
import { type Command, defineCommand } from "../cli/command.js";
import type { FlagTable } from "../cli/flag-table.js";
import { globalsOf } from "../cli/global-flags.js";
import { quoteText } from "../cli/go-values.js";

/** Maps a command path, such as "etcdctl lease", to the subcommands and flags that may follow it. */
type Completions = ReadonlyMap<string, readonly { readonly word: string; readonly help: string }[]>;

/** @param root returns the root command, which is still being built when this function is called. */
export function completionCommand(programName: string, root: () => Command): Command {
  return defineCommand({
    name: "completion",
    usage: "[bash|zsh|fish|powershell]",
    short: "Generate completion script",
    long: `Prints a script that completes commands and flags in a shell.

bash:        source <(${programName} completion bash)
zsh:         source <(${programName} completion zsh)
fish:        ${programName} completion fish | source
powershell:  ${programName} completion powershell | Out-String | Invoke-Expression`,
    group: "Utility commands",
    async run(context) {
      const [shell = ""] = context.args;
      if (context.args.length !== 1) throw usage(`accepts 1 arg(s), received ${context.args.length}`);
      const write = Object.hasOwn(shells, shell) ? shells[shell] : undefined;
      if (write === undefined) {
        throw usage(`invalid argument ${quoteText(shell)} for ${quoteText(`${programName} completion`)}`);
      }
      const words = new Map(wordsBelow([root()]));
      context.printText((page) => page.text(write(programName, words)));
      return ExitCode.Success;
    },
  });
}

function usage(message: string): CommandFailure {
  return new CommandFailure(ExitCode.Error, message, { display: "usage" });
}

/** Generates the completion script for one shell. */
type Writer = (program: string, words: Completions) => string;

const shells: Readonly<Record<string, Writer>> = { bash, zsh, fish, powershell };

function* wordsBelow(path: readonly Command[]): Generator<[string, { word: string; help: string }[]]> {
  const command = path.at(-1);
  const children = command?.commands ?? [];
  const flags: FlagTable = { ...globalsOf(path[0]), ...command?.flags };
  const commands = children.map((one) => ({ word: one.name, help: one.short }));
  const options = Object.entries(flags).map(([name, spec]) => ({ word: `--${name}`, help: spec.help }));
  yield [path.map((one) => one.name).join(" "), [...commands, ...options]];
  for (const child of children) yield* wordsBelow([...path, child]);
}

/** One line of a shell's case statement for each command. */
function cases(words: Completions): string {
  return [...words]
    .map(([path, list]) => `    "${path}") choices="${list.map((one) => one.word).join(" ")}" ;;`)
    .join("\n");
}

/**
 * Generates shell code that finds the current command from the typed words, and sets `choices` to its completions. As
 * in etcdctl, flags are offered only after a dash, so the shell offers files where no subcommand can follow.
 * `typed` and `current` are the shell's expressions for the preceding words and for the word being completed.
 */
function findChoices(
  program: string,
  words: Completions,
  { typed, current }: { typed: string; current: string },
): string {
  const known = [...words.keys()].map((path) => `"${path}"`).join("|");
  return `  local at="${program}" word choices=""
  for word in ${typed}; do
    case "$at $word" in
      ${known}) at="$at $word" ;;
    esac
  done
  case "$at" in
${cases(words)}
  esac
  [[ "${current}" == -* ]] || choices="\${choices%%--*}"`;
}

function bash(program: string, words: Completions): string {
  return `# bash completion for ${program}
__${program}_complete() {
${findChoices(program, words, { typed: `"\${COMP_WORDS[@]:1:COMP_CWORD-1}"`, current: `\${COMP_WORDS[COMP_CWORD]}` })}
  COMPREPLY=($(compgen -W "$choices" -- "\${COMP_WORDS[COMP_CWORD]}"))
}
complete -o default -F __${program}_complete ${program}
`;
}

function zsh(program: string, words: Completions): string {
  return `#compdef ${program}
_${program}() {
${findChoices(program, words, { typed: `"\${(@)words[2,CURRENT-1]}"`, current: `\${words[CURRENT]}` })}
  compadd -- \${=choices} || _files
}
compdef _${program} ${program}
`;
}

function fish(program: string, words: Completions): string {
  const paths = [...words.keys()];
  const known = paths.map((path) => `'${path}'`).join(" ");
  const lines = [...words].flatMap(([path, list]) =>
    list.map(({ word, help }) => {
      const optionText = word.startsWith("--") ? `-l ${word.slice(2)}` : `-f -a ${word}`;
      const escapedHelp = help.replaceAll(/['\\]/g, "\\$&");
      return `complete -c ${program} -n 'test (__${program}_at) = "${path}"' ${optionText} -d '${escapedHelp}'`;
    }),
  );
  return `# fish completion for ${program}
function __${program}_at
  set -l at ${program}
  for word in (commandline -opc)[2..]
    contains -- "$at $word" ${known}; and set at "$at $word"
  end
  echo $at
end
${lines.join("\n")}
`;
}

function powershell(program: string, words: Completions): string {
  const quoted = (text: string) => `'${text.replaceAll("'", "''")}'`;
  const table = [...words].map(([path, list]) => {
    const entries = list.map(({ word, help }) => `${quoted(word)} = ${quoted(help)}`);
    return `    ${quoted(path)} = [ordered]@{ ${entries.join("; ")} }`;
  });
  return `# PowerShell completion for ${program}
Register-ArgumentCompleter -Native -CommandName '${program}' -ScriptBlock {
  param($wordToComplete, $commandAst, $cursorPosition)
  $choices = @{
${table.join("\n")}
  }
  $path = '${program}'
  foreach ($element in $commandAst.CommandElements | Select-Object -Skip 1) {
    $isBefore = $element.Extent.EndOffset -lt $cursorPosition
    if ($isBefore -and $choices.ContainsKey("$path $element")) { $path = "$path $element" }
  }
  foreach ($choice in $choices[$path].GetEnumerator()) {
    $word = $choice.Key
    if ($word.StartsWith('-') -and -not $wordToComplete.StartsWith('-')) { continue }
    if (-not $word.StartsWith($wordToComplete, 'OrdinalIgnoreCase')) { continue }
    [System.Management.Automation.CompletionResult]::new($word, $word, 'ParameterValue', $choice.Value)
  }
}
`;
}
