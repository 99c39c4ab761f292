// Edits for messages that have been reworded. The class, code and status of an error stay as they
// are.
import type { Adaptations } from './adaptation.ts';

export const forWording: Adaptations = {
  '0.2.0': [
    // In so narrow a terminal, the bar is now shorter.
    { file: /test_progress\.py$/, from: '"COLUMNS": "36"', to: '"COLUMNS": "70"' },
    {
      file: /test_progress\.py$/,
      from: 'shown.split(b"\\r"))) == 35',
      to: 'shown.partition(b"\\n")[2].split(b"\\r"))) < 70',
    },

    { file: /job-runner\.test\.ts$/, from: /"lull results \$\{id\}(?=")/g, to: '$& --json' },
  ],
  'wire 4': [
    {
      file: /resolve-layers\.test\.ts$/,
      from: /not among the job's shared files/g,
      to: 'absent.js',
    },
    { file: /gateway\/server\.test\.ts$/, from: ': use GET.', to: ': use GET and DELETE.' },
    {
      file: /gateway\/server\.test\.ts$/,
      from: '"from": this route takes only form, formulaGuard and order.',
      to: '"from". Did you mean "form"?',
    },
  ],
  'wire 10': [
    // The warning now quotes the statement that has changed a library, instead of its variable.
    {
      file: /test_(packages|process_state)\.py$/,
      from: /without the change to (gauge|scales)\.(?:\{variable\}\\\\\. |UNITS)/g,
      to: 'without the effect of .*$1',
    },
    { file: /test_process_state\.py$/, from: 'ALIASES and .*_unit', to: 'alias.* and .*imperial' },
    { file: /test_values\.py$/, from: 'malformed|indices must', to: '$&|not enough values' },
    // Standard error now begins with the job's link.
    {
      file: /test_gateway\.py$/,
      from: 'shown = capsys.readouterr().err.splitlines()',
      to: '$&[1:]',
    },
    {
      file: /test_progress\.py$/,
      from: 'b"\\n" not in shown',
      to: '$&.partition(b"\\n")[2]',
    },
    {
      file: /test_progress\.py$/,
      from: 'if message["msg_type"] in (',
      to: 'if "watch the job" not in message["content"].get("text", "") and message["msg_type"] in (',
    },
  ],
  '0.4.0': [
    { file: /test_functions\.py$/, from: 'match="listdir"', to: 'match="listed d/"' },
    { file: /test_functions\.py$/, from: '<lambda> -> lock can', to: 'lock was not sent' },
    { file: /test_functions\.py$/, from: 'fn -> g -> ids is', to: 'ids was not sent' },
    { file: /test_calls\.py$/, from: /locked -> lock can[\w ]*/, to: 'lock was not sent' },
    { file: /test_library_objects\.py$/, from: 'tree {refusal}', to: 'tree .*{refusal}' },
    { file: /test_packages\.py$/, from: '"result is [1]"', to: '"len(result) is 1"' },
    { file: /test_gateway\.py$/, from: 'Node 99 or later.\\n"', to: 'Node 99 or later."' },
    {
      file: /test_gateway\.py$/,
      from: /(["'])(?:Node|npm package) is not installed.*\1/g,
      to: '"has no command line"',
    },
  ],
};
