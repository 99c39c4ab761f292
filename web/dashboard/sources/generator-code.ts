// The "Generator" input: the user's code becomes the body of a generator function, which runs once
// in this tab's sandbox.
import { CodeError, positionAt } from '../../data/text/code/code-error.ts';
import { compileModule } from '../../data/text/code/lazy-compiler.ts';

/**
 * The error below says "a million". Larger lists are slow to hold; the job's own code should derive
 * such items from a range.
 */
export const generatedItemsMax = 1_000_000;
const bodyCharsMax = 100_000;

/** An error message, or null if the generator can run. */
export function generatorError(body: string): string | null {
  if (body.trim() === '')
    return 'There is no input yet: write a loop that yields items, such as for (let n = 0; n < 10; n++) yield n * n;';
  if (body.length > bodyCharsMax)
    return `A generator may have at most ${bodyCharsMax / 1_000} 000 characters.`;
  return /\byield\b/.test(body)
    ? null
    : 'The generator must yield its items, for example: for (let n = 0; n < 10; n++) yield n * n;';
}

/** A module that returns the list of items. `args` are the job's, and the body may use `await`. */
const generatorModule = (body: string): string => `async function* made(args, random, now) {
${body}
}
export default async function generate(_, { args, random, now }) {
  const items = [];
  for await (const item of made(args, random, now)) {
    if (items.length === ${generatedItemsMax}) throw new Error('The generator yields more than a million items.');
    items.push(item);
  }
  return items;
}
`;

/** @throws Error with the line and column in `body`, if it cannot be parsed */
export async function compileGenerator(body: string): Promise<string> {
  try {
    return await compileModule(generatorModule(body));
  } catch (error) {
    if (!(error instanceof CodeError)) throw error;
    const { line, column } = error.position;
    const end = positionAt(body, body.length);
    // A bracket that is left open shows only in the lines after the body.
    const position = line - 1 > end.line ? end : { line: line - 1, column };
    const { message } = new CodeError(error.reason, position);
    throw new Error(`The input generator cannot be read. ${message}`, { cause: error });
  }
}
