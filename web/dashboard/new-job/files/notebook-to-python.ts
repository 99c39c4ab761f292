// Converts the code cells of a Jupyter notebook to one Python module.
import * as v from 'valibot';

const notebookSchema = v.object({
  cells: v.array(
    v.object({ cell_type: v.string(), source: v.union([v.string(), v.array(v.string())]) }),
  ),
});

/**
 * IPython magics such as `%matplotlib` and `!pip` are not Python. `%%` applies to the entire cell.
 */
const magic = /^[ \t]*[%!]/;

/** @throws Error with a user-facing message if the text is not a notebook */
export function codeOfNotebook(text: string): string {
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
  const python = cells.map((source) =>
    source
      .split('\n')
      .map((line) => (source.startsWith('%%') || magic.test(line) ? `# ${line}` : line))
      .join('\n'),
  );
  return python.length === 0 ? '' : `${python.join('\n\n')}\n`;
}
