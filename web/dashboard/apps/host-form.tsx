// The form for hosting a new app.
import { useState, type FormEvent } from 'react';
import type { Apps } from '../../sdk/app-types.ts';
import { enteredIn, Problem } from '../pieces/form-pieces.tsx';
import { useCommand } from '../shell/deps.ts';
import { NobodyFree } from './nobody-free.tsx';
import { ProgramFields, type Program } from './program-fields.tsx';
import { SettingsFields, settingsOf } from './settings-fields.tsx';
import { filesOf, type Start } from './starts.ts';

/** The app belongs to the identity behind `apps`. */
export function HostForm({ apps, start, onHosted }: { apps: Apps; start: Start; onHosted: (id: string) => void }) {
  const [program, setProgram] = useState<Program>({ code: start.code });
  const [status, setStatus] = useState('');
  const { run, busy, problem } = useCommand();
  const compiled = start.kind === 'program';
  const isSample = start.kind === 'sample';
  const defaults = {
    name: isSample ? start.name : '',
    replicas: 3,
    callMs: 10_000,
    access: 'anybody',
    args: isSample ? { page: start.id } : undefined,
  } as const;
  const host = (event: FormEvent<HTMLFormElement>) => {
    event.preventDefault();
    const entered = enteredIn(event.currentTarget);
    run(async () => {
      const { code, programs } = program;
      if (compiled && programs === undefined) throw new Error('Choose the program first: a .wasm file.');
      setStatus('Looking for donors to run the app.');
      const { library, shared } = await filesOf(start);
      const app = await apps.host(code + library, {
        ...settingsOf(entered, defaults),
        shared: { ...shared, ...program.shared },
        ...(programs && { programs }),
        onStatus: setStatus,
      });
      onHosted(app.id);
    });
  };
  return (
    <>
      <NobodyFree />
      <form className="app-columns" onSubmit={host}>
        <div className="card stack">
          <ProgramFields compiled={compiled} program={program} onChange={setProgram} />
        </div>
        <div className="card stack">
          <SettingsFields settings={defaults} hasArgs={!compiled} />
          <button type="submit" className="btn" disabled={busy}>
            Host app
          </button>
          <Problem>{problem}</Problem>
          <p className="hint" role="status">
            {busy ? status : 'Donors who run the app can read its code and data. It expires after 14 days, unless you end it sooner.'}
          </p>
        </div>
      </form>
    </>
  );
}
