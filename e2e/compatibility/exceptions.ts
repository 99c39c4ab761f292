// Reads a release's list of tests that may fail, and compares it with the outcome of a run.

export interface Outcome {
  /** The test's file and titles, joined by " > ". */
  readonly id: string;
  readonly ms: number;
  readonly failure?: string;
}

export interface Exception {
  readonly part: string;
  /** The id of a test, of a test with all its parameters, or of a file. */
  readonly tests: string;
}

const reason = /^(corrected wrong result|test of internals|unavoidable break): \S/;

/**
 * Parses a list of exceptions. Each paragraph has a reason, and then an indented line for each
 * test: `  python: file > test`.
 */
export function parseExceptions(text: string, parts: readonly string[]): Exception[] {
  const paragraphs = text.split(/\n{2,}/).filter((paragraph) => paragraph.trim() !== '');
  return paragraphs.flatMap((paragraph) => {
    if (!reason.test(paragraph))
      throw new Error(
        `Neither a corrected wrong result, a test of internals nor an unavoidable break:\n${paragraph}`,
      );
    const lines = paragraph.split('\n').filter((line) => line.startsWith(' '));
    if (lines.length === 0) throw new Error(`This reason has no tests:\n${paragraph}`);
    return lines.map((line) => {
      const [, part = '', tests = ''] = /^ +([\w.-]+): (.+)$/.exec(line) ?? [];
      if (!parts.includes(part)) throw new Error(`The release has no such part:\n${line}`);
      return { part, tests };
    });
  });
}

const covers = (tests: string, id: string): boolean =>
  id === tests || id.startsWith(`${tests} > `) || id.startsWith(`${tests}[`);

/**
 * Returns the outcomes that fail the run. An exception may cover only failing tests, so that it
 * cannot be too broad.
 */
export function problemsOf(
  outcomes: readonly Outcome[],
  excepted: readonly string[],
  { isPartial = false } = {},
): Required<Outcome>[] {
  const problems = outcomes.flatMap(({ id, ms, failure }) => {
    const isExcepted = excepted.some((tests) => covers(tests, id));
    if (isExcepted === (failure !== undefined)) return [];
    return { id, ms, failure: failure ?? 'It passes, but is listed as an exception.' };
  });
  if (isPartial) return problems;
  for (const tests of excepted)
    if (!outcomes.some(({ id }) => covers(tests, id)))
      problems.push({ id: tests, ms: 0, failure: 'This exception names no test.' });
  if (outcomes.every(({ failure }) => failure !== undefined))
    problems.push({ id: 'all', ms: 0, failure: 'No test has passed.' });
  return problems;
}
