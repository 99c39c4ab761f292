import { useCommand, useDeps, useSnapshot } from '../../shell/deps.ts';
import { Notice } from '../../shell/shell.tsx';

export function KeepAwakeField() {
  const { donor } = useDeps();
  const { run, error } = useCommand();
  const keepAwake = useSnapshot(({ resources }) => resources?.value.limits.keepAwake);
  return (
    <div className="limits-always">
      <label className="tick">
        <input
          type="checkbox"
          checked={keepAwake === 'working'}
          disabled={keepAwake === undefined}
          onChange={({ target: { checked } }) =>
            run(() => donor.limit({ keepAwake: checked ? 'working' : 'always' }))
          }
        />{' '}
        Stay awake only while there is work
      </label>
      <span className="sm mute">
        {keepAwake === 'working'
          ? 'Between jobs this machine may sleep. It then donates nothing until you wake it.'
          : 'Without this, donating keeps this machine awake, even between jobs.'}
      </span>
      {error === '' ? null : <Notice tone="coral">{error}</Notice>}
    </div>
  );
}
