// Turns the code of a draft, as it was written, into the code that is tried and submitted.
import { descriptorOf, takesSource, type Runtime } from '../../../client/api/runtimes.ts';
import { compileModule, needsBundling } from '../../../data/text/code/lazy-compiler.ts';
import { checkingOptions } from './checking-draft.ts';
import { evidentLanguageOf } from './code-validation.ts';
import {
  codeOf,
  validateDraft,
  type Draft,
  type DraftValidation,
  type FieldError,
} from './draft.ts';
import { runtimeForms } from './runtime-forms.ts';

export type CompiledDraft = DraftValidation & { readonly draft: Draft };

/**
 * Validates the draft with its modules compiled. `draft` in the result has the compiled code, whose
 * imports are not bundled yet.
 */
export async function compileDraft(written: Draft): Promise<CompiledDraft> {
  const errors: FieldError[] = [];
  const compile = async (field: string, runtime: Runtime, source: string) => {
    if (runtime !== 'js') return source;
    try {
      const compiled = await compileModule(source);
      if (field === 'Comparison' && (await needsBundling(compiled)))
        throw new Error(
          'A comparison cannot import. It cannot use Node’s globals either. Write all of it here.',
        );
      return compiled;
    } catch (error) {
      errors.push({ field, message: (error as Error).message });
      return source;
    }
  };
  const { runtime, code, reduce, checking } = written;
  const comparator = checkingOptions(written).compare?.module;
  const draft: Draft = {
    ...written,
    code: { ...code, [runtime]: await compile('Code', runtime, codeOf(written)) },
    reduce: await compile('Reduce', descriptorOf(runtime).reducesIn, reduce),
    checking: comparator
      ? { ...checking, module: await compile('Comparison', 'js', comparator) }
      : checking,
  };
  const validation = validateDraft(draft);
  if (!validation.ok) errors.push(...validation.errors);
  if (errors.length === 0) return { ...validation, draft };
  return { ok: false, errors: errors.map((error) => withLikelyCause(error, written)), draft };
}

/** A syntax error would mislead somebody who has only chosen the wrong runtime. */
function withLikelyCause(error: FieldError, draft: Draft): FieldError {
  if (error.field !== 'Code' || !takesSource(draft.runtime)) return error;
  const language = evidentLanguageOf(codeOf(draft));
  if (language === null || language === draft.runtime) return error;
  const { choice } = runtimeForms[language];
  return { ...error, message: `This code looks like ${choice}. Choose that as the runtime.` };
}
