import { useState, type KeyboardEvent } from 'react';
import type { SourceRuntime } from '../../../client/api/runtimes.ts';
import type { Draft } from '../draft/draft.ts';
import { editors } from '../draft/runtime-forms.ts';
import { CodeField } from '../editor/code-field.tsx';

/** The job's code. JavaScript that consists of several files has a tab for each. */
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
  const { code, entryPath } = draft;
  const modules = runtime === 'js' ? draft.modules : [];
  const [chosen, choose] = useState('');
  const [shownError, setShownError] = useState(error);
  // A linker's message starts with the file that has the error.
  if (error !== shownError) {
    setShownError(error);
    if (error) choose(modules.find(({ path }) => error.startsWith(`${path} `))?.path ?? '');
  }
  const module = modules.find(({ path }) => path === chosen);
  const { language, hint } = editors[runtime].code;
  const shown =
    module === undefined
      ? {
          value: code[runtime],
          language: modules.length > 0 ? ('entry' as const) : language,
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
  return (
    <CodeField label="Code" rows={16} error={error} {...shown}>
      {modules.length > 0 && (
        <FileTabs
          paths={[entryPath, ...modules.map(({ path }) => path)]}
          shown={module?.path ?? entryPath}
          onShow={choose}
        />
      )}
    </CodeField>
  );
}

function FileTabs({
  paths,
  shown,
  onShow,
}: {
  paths: readonly string[];
  shown: string;
  onShow: (path: string) => void;
}) {
  const move = (event: KeyboardEvent<HTMLElement>) => {
    const step = { ArrowRight: 1, ArrowLeft: -1 }[event.key];
    if (step === undefined) return;
    const next = (paths.indexOf(shown) + step + paths.length) % paths.length;
    onShow(paths[next]!);
    event.currentTarget.querySelectorAll('button')[next]!.focus();
  };
  return (
    <div className="tabs file-tabs" role="tablist" aria-label="Files" onKeyDown={move}>
      {paths.map((path) => (
        <button
          key={path}
          type="button"
          role="tab"
          aria-selected={path === shown}
          tabIndex={path === shown ? 0 : -1}
          onClick={() => onShow(path)}
        >
          {path}
        </button>
      ))}
    </div>
  );
}
