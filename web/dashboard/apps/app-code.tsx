// Shows an app's code, and lets its owner upgrade it.
import { useState, useCallback, type FormEvent } from 'react';
import { splitLibrary } from '../samples/apps/app-sample.ts';
import type { App, AppInfo } from '../../client/api/app-types.ts';
import { withoutSourceMap } from '../../data/text/code/attached-source.ts';
import { compileModule, writtenSourceOf } from '../../data/text/code/lazy-compiler.ts';
import { ignoreEnterInFields } from '../components/form-behaviour.ts';
import { ErrorMessage } from '../components/form-fields.tsx';
import { Skeleton } from '../components/widgets.tsx';
import { useCommand, useDeps } from '../shell/deps.ts';
import { Link } from '../shell/router.tsx';
import { bytes } from '../../data/text/format.ts';
import { useLoaded } from '../shell/use-loaded.ts';
import { ProgramFields, type AppProgram } from './program-fields.tsx';

const shownCharsMax = 100_000;

/** If `owned` is given, renders the upgrade form. */
export function AppCode({ info, owned }: { info: AppInfo; owned?: App }) {
  const { lull } = useDeps();
  const isOwned = owned !== undefined;
  const isModule = info.runtime === 'js';
  const { value: text, error } = useLoaded(
    useCallback(async () => {
      const stored = await (await lull.get(info.code)).text();
      if (!isModule) return stored;
      const { code, library } = splitLibrary(stored);
      return (isOwned ? await writtenSourceOf(code) : withoutSourceMap(code)) + library;
    }, [lull, info.code, isOwned, isModule]),
  );
  if (text === null)
    return error === '' ? (
      <Skeleton label="Loading the code" />
    ) : (
      <ErrorMessage>{error}</ErrorMessage>
    );
  if (owned !== undefined) return <UpgradeForm app={owned} compiled={!isModule} text={text} />;
  const shown = splitLibrary(text).code.slice(0, shownCharsMax);
  return (
    <>
      <pre className="app-code">{shown}</pre>
      {shown === text ? null : (
        <p className="hint">
          {bytes(text.length - shown.length)} more not shown:{' '}
          <Link to={`/data/${info.code}`}>download the full file</Link>.
        </p>
      )}
    </>
  );
}

function UpgradeForm({ app, compiled, text }: { app: App; compiled: boolean; text: string }) {
  const { code, library } = splitLibrary(text);
  const [program, setProgram] = useState<AppProgram>({ code });
  const [status, setStatus] = useState(
    'No calls are lost. If the new version fails to start, the old one keeps running.',
  );
  const { run, busy, error } = useCommand();
  const upgrade = (event: FormEvent) => {
    event.preventDefault();
    run(async () => {
      const { programs, shared } = program;
      const module = compiled ? program.code : await compileModule(program.code);
      setStatus('Starting the new version.');
      const { version, from } = await app.upgrade(module + library, {
        ...(programs && { programs }),
        ...(shared && { shared }),
        onStatus: setStatus,
      });
      setStatus(`Version ${version} is running, with the ${from} of the previous version.`);
    });
  };
  return (
    <form className="stack" onSubmit={upgrade} onKeyDown={ignoreEnterInFields}>
      <ProgramFields upgrading compiled={compiled} program={program} onChange={setProgram} />
      <div className="button-row">
        <button type="submit" className="btn" disabled={busy}>
          Upgrade
        </button>
        <span className="hint" role="status">
          {error === '' ? status : ''}
        </span>
      </div>
      <ErrorMessage>{error}</ErrorMessage>
    </form>
  );
}
