// The form for hosting a new app.
import { useState, type FormEvent } from 'react';
import type { Apps } from '../../client/api/app-types.ts';
import { ignoreEnterInFields } from '../components/form-behaviour.ts';
import { compileModule } from '../../data/text/code/lazy-compiler.ts';
import { formValuesOf, ErrorMessage } from '../components/form-fields.tsx';
import { useCommand } from '../shell/deps.ts';
import { NoDonorNotice } from './no-donor-notice.tsx';
import { ProgramFields, type AppProgram } from './program-fields.tsx';
import { AppSettingsFields, parseAppSettings } from './settings-fields.tsx';
import { fetchTemplateFiles, type AppTemplate } from './templates.ts';

/** The app belongs to the identity behind `apps`. */
export function HostForm({
  apps,
  start,
  onHosted,
}: {
  apps: Apps;
  start: AppTemplate;
  onHosted: (id: string) => void;
}) {
  const [program, setProgram] = useState<AppProgram>({ code: start.code });
  const [status, setStatus] = useState('');
  const { run, busy, error } = useCommand();
  // The form stays until the app's page has loaded, and another press would host a second app.
  const [isHosted, setHosted] = useState(false);
  const compiled = start.kind === 'program';
  const isSample = start.kind === 'sample';
  const defaults = {
    name: isSample ? start.name : '',
    replicas: 3,
    callMs: 10_000,
    access: 'invited',
    args: isSample ? { page: start.id } : undefined,
  } as const;
  const host = (event: FormEvent<HTMLFormElement>) => {
    event.preventDefault();
    const entered = formValuesOf(event.currentTarget);
    run(async () => {
      const { programs } = program;
      const code = compiled ? program.code : await compileModule(program.code);
      if (compiled && programs === undefined)
        throw new Error('Choose the program first: a .wasm file.');
      setStatus('Looking for donors to run the app.');
      const { library, shared } = await fetchTemplateFiles(start);
      const app = await apps.host(code + library, {
        ...parseAppSettings(entered, defaults),
        shared: { ...shared, ...program.shared },
        ...(programs && { programs }),
        onStatus: setStatus,
      });
      await app.uploaded();
      setHosted(true);
      setStatus('The app is hosted. Its page is loading.');
      onHosted(app.id);
    });
  };
  return (
    <>
      <NoDonorNotice />
      <form className="app-columns" onSubmit={host} onKeyDown={ignoreEnterInFields}>
        <div className="card stack">
          <ProgramFields compiled={compiled} program={program} onChange={setProgram} />
        </div>
        <div className="card stack">
          <AppSettingsFields settings={defaults} hasArgs={!compiled} />
          <button type="submit" className="btn" disabled={busy || isHosted}>
            Host app
          </button>
          <ErrorMessage>{error}</ErrorMessage>
          <p className="hint" role="status">
            {busy || isHosted
              ? status
              : 'Donors who run the app can read its code and data. It stays until you end it. After 14 days, a donor who runs out of room may drop it.'}
          </p>
        </div>
      </form>
    </>
  );
}
