import { useState } from 'react';
import type { SourceRuntime } from '../../../client/api/runtimes.ts';
import { CodeText } from '../../components/code-text.tsx';
import { FileTabs } from '../../components/file-tabs.tsx';
import { parsedCharsMax } from '../draft/code-validation.ts';
import { entryPathOf, type Draft } from '../draft/draft.ts';
import { editors } from '../draft/runtime-forms.ts';
import { CodeField } from '../editor/code-field.tsx';

/** The job's code. Each of its JavaScript files has a tab, but a library would freeze the editor. */
export function SourceField({
  draft,
  runtime,
  error,
  onChange,
}: {
  draft: Draft;
  runtime: SourceRuntime;
  error: string | undefined;
  onChange: (part: Partial<Draft>) => void;
}) {
  const { code } = draft;
  const entryPath = entryPathOf(draft);
  const modules = runtime === 'js' ? draft.modules : [];
  const [chosen, choose] = useState('');
  const module = modules.find(({ path }) => path === chosen);
  const { language, hint } = editors[runtime].code;
  const shown =
    module === undefined
      ? {
          value: code[runtime],
          language,
          hint,
          onChange: (text: string) => onChange({ code: { ...code, [runtime]: text } }),
        }
      : {
          path: module.path,
          value: module.text,
          language: /\.json$/i.test(module.path) ? ('json' as const) : ('module' as const),
          hint: `A file that ${entryPath} can import.`,
          onChange: (text: string) =>
            onChange({
              modules: modules.map((each) => (each === module ? { ...each, text } : each)),
            }),
        };
  const tabs = (
    <>
      {modules.length > 0 && (
        <FileTabs
          paths={[entryPath, ...modules.map(({ path }) => path)]}
          shown={module?.path ?? entryPath}
          onShow={choose}
        />
      )}
      {module !== undefined && (
        <button
          type="button"
          className="link sm remove-module"
          onClick={() => onChange({ modules: modules.filter((each) => each !== module) })}
        >
          Remove {module.path}
        </button>
      )}
    </>
  );
  if (module !== undefined && module.text.length > parsedCharsMax)
    return (
      <div className="field code-field">
        <span className="label">Code</span>
        {tabs}
        <CodeText key={module.path} label="Code" text={module.text} />
        <span className="hint">This file is too long to edit here. Drop a new version on it.</span>
      </div>
    );
  return (
    <CodeField label="Code" rows={16} error={error} {...shown}>
      {tabs}
    </CodeField>
  );
}
