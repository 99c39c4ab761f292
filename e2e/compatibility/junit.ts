// Reads the JUnit reports of pytest and Vitest, in which a file that cannot be loaded is one test.
import { SaxesParser } from 'saxes';
import type { Outcome } from './exceptions.ts';

export function outcomesIn(report: string): Outcome[] {
  const outcomes: Outcome[] = [];
  const parser = new SaxesParser();
  parser.on('opentag', ({ name, attributes }) => {
    if (name === 'testcase') {
      const file = attributes['file'] ?? attributes['classname'];
      const title = attributes['name'];
      const isWholeFile = attributes['classname'] === '' || title === file;
      const ms = Math.round(1000 * Number(attributes['time'] ?? 0));
      outcomes.push({ id: isWholeFile ? file! : `${file} > ${title}`, ms });
    } else if (['failure', 'error', 'skipped'].includes(name))
      outcomes.push({ failure: `${name}: ${attributes['message']}`, ...outcomes.pop()! });
  });
  parser.write(report).close();
  return outcomes;
}
