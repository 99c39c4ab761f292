// Defines `lull rows`.
import { UsageError, type CommandDefinition } from './definition.ts';

export const rows: CommandDefinition<{ readonly kind: 'rows' }> = {
  name: 'rows',
  usage: '< inputs.json',
  summary: 'Read a table for lull.py, without a site',
  details:
    'Takes the "inputs" of the gateway\'s POST /jobs. Prints a JSON list of warnings, and then one row per line, in the form "encoded".',
  examples: ['lull rows < inputs.json'],
  flags: {},
  parse({ words }) {
    if (words.length > 0) throw new UsageError('"lull rows" reads only standard input.');
    return { kind: 'rows' };
  },
};
