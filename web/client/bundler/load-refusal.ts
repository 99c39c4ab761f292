// Decides whether an error of the trial load would also happen on donors, and explains it.
import { existsOnDonors, generatedCodeRefusal } from '../../data/values/allowed-globals.ts';
import { useAnother, type ImportTracker } from './import-tracker.ts';
import type { ModuleLoadError } from './trial.ts';

/** How the shims' messages begin. A package may wrap them in its own. */
const shimRefusal = /\b(?:Jobs cannot|Jobs have no|The job has no file) .*/s;

/** `files`: those of the stack trace, innermost first. Gives nothing if donors may differ. */
export function refusalOf(
  { name, message }: ModuleLoadError,
  files: readonly string[],
  imports: ImportTracker,
): string | undefined {
  if (imports.isRefusal(message)) return message;
  const subject = imports.describeImporter(files[0]);
  // Safari has the second wording.
  const [global] = /^\w+(?= is not defined$)|(?<=^Can't find variable: )\w+$/.exec(message) ?? [];
  if (global !== undefined && !existsOnDonors(global))
    return `${subject} uses "${global}" while loading, but jobs run in a Web Worker with no DOM, file system or network. ${useAnother}`;
  const [refusal] =
    name === 'EvalError' ? [generatedCodeRefusal] : (shimRefusal.exec(message) ?? []);
  return refusal && `${subject} fails while loading. ${refusal}`;
}
