// Lets a donor in Safari choose whether Python and compiled programs run.
import { useDeps } from '../../shell/deps.ts';
import { betterBrowsers, useWasmSupport, type WasmSupport } from '../../shell/wasm-support.ts';

const notes: Readonly<Record<WasmSupport, () => string>> = {
  testing: () => 'Checking whether this browser can stop them …',
  on: () => 'They are experimental in Safari. If this page becomes slow or reloads, turn them off.',
  off: () =>
    `They are experimental in Safari. Without them, only JavaScript runs. ${betterBrowsers()}`,
  failed: () => `This browser cannot stop them, so only JavaScript runs. ${betterBrowsers()}`,
};

export function WasmField() {
  const { wasm } = useDeps();
  const support = useWasmSupport();
  if (support === undefined) return null;
  return (
    <div className="limits-always">
      <label className="tick">
        <input
          type="checkbox"
          checked={support === 'on' || support === 'testing'}
          disabled={support === 'failed'}
          onChange={({ target }) => wasm?.allow(target.checked)}
        />{' '}
        Run Python and compiled programs
      </label>
      <span className="sm mute">{notes[support]()}</span>
    </div>
  );
}
