import { neverMax } from '../../protocol/contracts/resources.ts';
import { withId } from '../moderation/id-lists.ts';
import { useCommand, useDeps, useSnapshot } from '../shell/deps.ts';
import { Notice } from '../shell/shell.tsx';
import { plural } from '../../data/text/format.ts';
import { AppTable } from '../apps/app-table.tsx';
import { useApps } from '../apps/use-apps.ts';

/** A card on the Donate page that lists the apps of which this tab has a copy. */
export function LocalAppsCard() {
  const { lull, donor } = useDeps();
  const localApps = useApps(lull).filter(({ here }) => here);
  const never = useSnapshot((snapshot) => snapshot.resources?.value.limits.never) ?? [];
  const { run, error } = useCommand();
  if (localApps.length === 0) return null;
  return (
    <section className="card stack" aria-label="Apps running here">
      <div className="between">
        <h2>This tab helps run {plural(localApps.length, 'app')}</h2>
        <p className="hint">Apps pause whenever jobs do.</p>
      </div>
      <AppTable
        apps={localApps}
        action={({ id, name }) => (
          <button
            type="button"
            className="link sm"
            aria-label={`Never run ${name}`}
            onClick={() => run(() => donor.limit({ never: withId(never, id, neverMax) }))}
          >
            Never run
          </button>
        )}
      />
      {error === '' ? null : <Notice tone="coral">{error}</Notice>}
    </section>
  );
}
