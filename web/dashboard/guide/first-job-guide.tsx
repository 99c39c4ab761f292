// The first-job tutorial: a banner on each page that it leads through. It is opt-in, per tab.
import { useEffect, useState } from 'react';
import { useStore } from 'zustand';
import { createStore } from 'zustand/vanilla';
import { sessionStorageIfAllowed } from '../../adapters/storage/site-data.ts';
import { Link } from '../shell/router.tsx';

const key = 'lull-guide';

const store = createStore<{ readonly on: boolean }>(() => ({
  on: sessionStorageIfAllowed()?.getItem(key) === 'on',
}));

export const guide = {
  begin: () => setActive(true),
  end: () => setActive(false),
};

function setActive(on: boolean): void {
  store.setState({ on });
  try {
    if (on) sessionStorageIfAllowed()?.setItem(key, 'on');
    else sessionStorageIfAllowed()?.removeItem(key);
  } catch {
    // Without session storage the state lasts until the page is reloaded.
  }
}

export type GuideStage = 'new-job' | 'waiting' | 'running' | 'done';

const steps: Record<
  GuideStage,
  { readonly step: number; readonly title: string; readonly text: string }
> = {
  'new-job': {
    step: 1,
    title: 'This is a complete job',
    text: 'The sample’s code paints one tile of a picture; the range says that there are 96 of them. Try it on three items if you like, then press “Submit job”.',
  },
  waiting: {
    step: 2,
    title: 'The job is submitted',
    text: 'It is waiting for an idle core. Nobody online? Press “Compute it in this tab”, then keep your hands off for a moment, or press “Compute anyway”.',
  },
  running: {
    step: 2,
    title: 'Your tiles are being computed',
    text: 'Each appears when a donor finishes it, and the donors are listed beside the picture. Once the page says that you can close this tab, the picture will wait for you.',
  },
  done: {
    step: 3,
    title: 'That is your first picture',
    text: 'Save it with “Download picture”. Then change a number in the code and run it again, or try one of the other samples.',
  },
};

/** Whether the tutorial is active. */
export const useGuided = (): boolean => useStore(store, (state) => state.on);

/** The banner for the current step; renders nothing unless the tutorial is active. */
export function GuideStep({ at }: { at: GuideStage }) {
  const guided = useGuided();
  // The last step ends the tutorial, so that it stays off later jobs' pages, but remains shown here.
  const [hasFinished, setFinished] = useState(false);
  if (guided && at === 'done' && !hasFinished) setFinished(true);
  useEffect(() => {
    if (hasFinished) guide.end();
  }, [hasFinished]);
  if (!guided && !hasFinished) return null;
  const { step, title, text } = steps[at];
  return (
    <aside className="guide" aria-label="Your first job">
      <span className="guide-step">Step {step} of 3</span>
      <p>
        <b>{title}.</b> {text}
      </p>
      <div className="actions">
        {at === 'done' ? (
          <Link to="/samples" className="btn small">
            More samples
          </Link>
        ) : null}
        <button
          type="button"
          className="link sm"
          onClick={hasFinished ? () => setFinished(false) : guide.end}
        >
          {at === 'done' ? 'Close' : 'Skip the guide'}
        </button>
      </div>
    </aside>
  );
}
