// Converts the code cells of a Jupyter notebook to one Python module.
import * as v from 'valibot';
import { isAssignment } from '../../../data/text/code/python-statements.ts';
import { logicalLineAt } from '../../../data/text/code/python-tokens.ts';

const notebookSchema = v.object({
  cells: v.array(
    v.object({ cell_type: v.string(), source: v.union([v.string(), v.array(v.string())]) }),
  ),
});

/** Cell magics that run their body once, in the notebook's namespace. */
const runsBody = /^%%(?:time|capture|prun)(?:\s|$)/;
/** Line magics that do so with the rest of their line. */
const runsRest = /^%(?:time|prun)[ \t]+(?=[^-\s])/;
/** Help, and magics that only set up the notebook's display. */
const isCosmetic = /^\?|^%(?:matplotlib|config|(?:re)?load_ext|autoreload)\b/;

interface NotebookCode {
  readonly code: string;
  /** The magics and shell commands that do not run, although results may depend on them. */
  readonly omitted: readonly string[];
}

/** @throws Error with a user-facing message if the text is not a notebook */
export function codeOfNotebook(text: string): NotebookCode {
  let json: unknown;
  try {
    json = JSON.parse(text);
  } catch {
    json = null;
  }
  const read = v.safeParse(notebookSchema, json);
  if (!read.success)
    throw new Error(
      'The notebook cannot be read. Save it again in Jupyter, or export it as Python: File, Save and Export As.',
    );
  const cells = read.output.cells
    .filter(({ cell_type }) => cell_type === 'code')
    .map(({ source }) => (typeof source === 'string' ? source : source.join('')).trimEnd())
    .filter((source) => source !== '');
  const omitted = new Set<string>();
  const omit = (command: string) => {
    if (!isCosmetic.test(command)) omitted.add(/^[%!]*\s*\S*/.exec(command)![0]);
  };
  const code = cells.map((cell) => `${convertCell(cell, omit)}\n`).join('\n');
  return { code, omitted: [...omitted] };
}

/** Follows IPython's `inputtransformer2`. */
function convertCell(source: string, omit: (command: string) => void): string {
  const cell = dedent(source.replaceAll('\r\n', '\n').replace(/^\s*\n/, ''));
  if (!cell.startsWith('%%')) return convertLines(cell, omit);
  const [magic, ...body] = cell.split('\n');
  if (runsBody.test(cell)) return `# ${magic}\n${convertCell(body.join('\n'), omit)}`;
  omit(cell);
  return asComment(cell);
}

/** `%` and `!` begin a command only at the start of a logical line, or of an assigned value. */
function convertLines(cell: string, omit: (command: string) => void): string {
  for (let start = 0; start < cell.length;) {
    const { tokens, end } = logicalLineAt(cell, start);
    const [first] = tokens;
    const escape = [first, tokens[tokens.findIndex(isAssignment) + 1]].find(
      (token) => token && /^[%!?]/.test(token.text),
    );
    const from = (escape ?? (tokens.at(-1)?.text === '?' ? first : undefined))?.from;
    if (from === undefined) {
      start = end + 1;
      continue;
    }
    // Brackets and quotes do not continue a command, but a backslash does.
    const [command] = /(?:\\\n|.)*/.exec(cell.slice(from))!;
    let python = command.replace(runsRest, '');
    if (python === command) {
      if (escape !== undefined) omit(command);
      // A block needs a statement. An assignment is left without a value, so that it cannot run.
      const isInBlock = from === first!.from && from > start;
      python = `${isInBlock ? 'pass  ' : ''}${asComment(command)}`;
    }
    cell = cell.slice(0, from) + python + cell.slice(from + command.length);
  }
  return cell;
}

const asComment = (text: string) => text.replaceAll(/^/gm, '# ');

function dedent(text: string): string {
  const indents: string[] = text.match(/^[ \t]*(?=\S)/gm) ?? [];
  const width = indents.reduce((least, { length }) => Math.min(least, length), Infinity);
  return text
    .split('\n')
    .map((line) => line.slice(width))
    .join('\n');
}
