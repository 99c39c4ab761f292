// Chrome and Edge discard background tabs to save memory, and Safari and phones suspend them. A page
// cannot prevent that, but its donor can.
import { useState } from 'react';
import { useDeps, useSnapshot } from '../shell/deps.ts';
import { isMobile } from '../shell/is-mobile.ts';
import { Notice } from '../shell/shell.tsx';

const howToExempt = `To prevent that, add ${location.host} to “Always keep these sites active” in the browser’s settings, under Performance.`;

export function MemorySaverHint() {
  const isWebKit = useDeps().wasm !== undefined;
  if (isMobile())
    return (
      <p className="sm mute">
        Keep this page in front and the screen on: this device suspends pages that it does not show.
      </p>
    );
  if (isWebKit)
    return (
      <p className="sm mute">
        Keep this tab in front, and its window visible: Safari suspends a hidden tab that computes
        for several minutes.
      </p>
    );
  if (!('wasDiscarded' in document)) return null;
  return (
    <p className="sm mute">
      Memory Saver may unload this tab in the background, which stops it until you open it.{' '}
      {howToExempt}
    </p>
  );
}

export function DiscardNotice() {
  const [isDismissed, setDismissed] = useState(false);
  const donating = useSnapshot(({ resources }) => resources?.value.donating === true);
  if (isDismissed || !donating || Reflect.get(document, 'wasDiscarded') !== true) return null;
  return (
    <Notice tone="dusk">
      The browser unloaded this tab to save memory, so it donated nothing until you opened it again.{' '}
      {isMobile() ? 'To prevent that, keep it in front.' : howToExempt}{' '}
      <button type="button" className="link" onClick={() => setDismissed(true)}>
        Dismiss
      </button>
    </Notice>
  );
}
